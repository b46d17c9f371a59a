# Sign in at /wp-admin as admin. The password: paas config get ADMIN_PASSWORD -a wordpress-web
x-paas:
  description: "Blog and content management, with MariaDB"
  tested: "WordPress 6.8 from Debian"

services:
  web:
    image: wordpress:7-apache
    ports: ["80"]
    depends_on: [db]
    # Installs before Apache starts, so that no visitor sees the installer.
    command:
      - sh
      - -ec
      - |
        docker-ensure-installed.sh true
        setpriv --reuid www-data --regid www-data --clear-groups php -r '
          define("WP_INSTALLING", true);
          $$_SERVER["HTTP_HOST"] = parse_url(getenv("SITE_URL"), PHP_URL_HOST);
          function wp_new_blog_notification() {}
          require "wp-load.php";
          require "wp-admin/includes/upgrade.php";
          is_blog_installed() || wp_install("My site", "admin", getenv("ADMIN_EMAIL"), true, "", getenv("ADMIN_PASSWORD"));'
        exec apache2-foreground
    environment:
      ADMIN_EMAIL: ${ADMIN_EMAIL:-admin@example.com}
      ADMIN_PASSWORD: ${SERVICE_PASSWORD_ADMIN}
      SITE_URL: ${SERVICE_URL_WEB}
      WORDPRESS_CONFIG_EXTRA: define('WP_HOME', getenv('SITE_URL')); define('WP_SITEURL', getenv('SITE_URL'));
      WORDPRESS_DB_HOST: ${SERVICE_DATABASE_HOST_DB}:${SERVICE_DATABASE_PORT_DB}
      WORDPRESS_DB_NAME: ${SERVICE_DATABASE_NAME_DB}
      WORDPRESS_DB_USER: ${SERVICE_DATABASE_USER_DB}
      WORDPRESS_DB_PASSWORD: ${SERVICE_DATABASE_PASSWORD_DB}
    volumes: ["site:/var/www/html"]
  db:
    image: mariadb:11.8
    x-paas: {managed: {plan: small}}

volumes:
  site:
