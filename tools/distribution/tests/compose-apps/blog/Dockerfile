FROM php:8.4-fpm
COPY src/ /var/www/html/
