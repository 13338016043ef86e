CREATE TABLE posts (id SERIAL, title TEXT);
CREATE TABLE comments (id SERIAL, body TEXT);
