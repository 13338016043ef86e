<?php
$db = require 'database.php';
$db->exec("INSERT INTO posts (title) VALUES ('Seeded')");
