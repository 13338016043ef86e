<?php
return new PDO('mysql:host=mysql;dbname=blog', getenv('MARIADB_USER'), getenv('MARIADB_PASSWORD'));
