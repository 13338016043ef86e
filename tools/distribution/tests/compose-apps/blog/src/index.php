<?php
$db = require 'database.php';
$column = fn($query) => $db->query($query)->fetchAll(PDO::FETCH_COLUMN);

if ($_SERVER['REQUEST_METHOD'] === 'POST') {
    usleep(100_000);
    $db->prepare('INSERT INTO comments (body) VALUES (?)')->execute([file_get_contents('php://input')]);
    exit;
}

echo match ($_SERVER['DOCUMENT_URI']) {
    '/' => "First blog, {$_SERVER['THEME']} theme, at {$_SERVER['HTTP_HOST']}",
    '/posts' => implode(', ', $column('SELECT title FROM posts ORDER BY id')),
    '/comments' => json_encode($column('SELECT body FROM comments')),
    '/upload-limit' => ini_get('upload_max_filesize'),
};
