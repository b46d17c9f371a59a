//go:build docker && languages

package languages

import "testing"

func TestDockerPHP(t *testing.T) {
	testApps(t, map[string]app{
		"plain": {want: "hello from PHP, drivers: mysql", files: map[string]string{
			"index.php": "<?php echo 'hello from PHP, drivers: ', implode(' ', PDO::getAvailableDrivers());\n",
		}},
		"laravel": laravel, "symfony": symfony,
		"hidden settings": {path: "/auth.json", want: "404", files: map[string]string{"index.php": "", "auth.json": "{}"}},
		"hidden files":    {path: "/.env", want: "404", files: map[string]string{"index.php": "", ".env": "SECRET=1"}},
		"heroku": {want: "hello from web", files: map[string]string{
			"composer.json": "{}", "web/index.php": "hello from web", "Procfile": "web: vendor/bin/heroku-php-apache2 web/\n",
		}},
		"heroku's settings": {want: "256M 40M included", files: map[string]string{"composer.json": "{}",
			"Procfile": "web: heroku-php-apache2 -C apache.conf -i php.ini public/\n", "php.ini": "memory_limit = 256M\n",
			"public/.user.ini": "upload_max_filesize = 40M\n", "apache.conf": "SetEnv MARK included\nHeader set X-A b\n",
			"public/index.php": "<?php echo ini_get('memory_limit'), ' ', ini_get('upload_max_filesize'), ' ', $_SERVER['MARK'];"}},
		"composer and assets": {path: "/some/page?x=1", want: "hello from Shop\\Page at /some/page?x=1 built",
			files: map[string]string{
				"composer.json":    `{"name": "me/shop", "require": {"php": "^8.2"}, "autoload": {"psr-4": {"Shop\\": "src/"}}}`,
				"src/Page.php":     "<?php\nnamespace Shop;\nclass Page { function text() { return 'hello from ' . self::class . ' at ' . $_SERVER['REQUEST_URI']; } }\n",
				"public/index.php": "<?php\nrequire __DIR__ . '/../vendor/autoload.php';\necho (new Shop\\Page)->text(), ' ', file_get_contents(__DIR__ . '/build/app.js');\n",
				"package.json":     `{"engines": {"node": "20"}, "scripts": {"build": "node build.js"}}`,
				"build.js":         "const fs = require('fs'); fs.mkdirSync('public/build', {recursive: true}); fs.writeFileSync('public/build/app.js', 'built');\n",
			}},
	})
}

const debianFramework = "the framework comes from Debian, and Composer downloads nothing"

// composerWith returns a composer.json that requires a framework whose files are in the base image.
func composerWith(name, autoload, scripts string) string {
	return `{"require": {"` + name + `": "*"}, "autoload": {"psr-4": {"App\\": "src/"}, "files": ["` + autoload + `"]}, "scripts": {` + scripts + `},
	"repositories": [{"packagist.org": false}, {"type": "package", "package": {"name": "` + name + `", "version": "1.0.0", "type": "metapackage"}}]}`
}

var laravel = app{path: "/shop/1", want: "hello from Laravel in production", limit: debianFramework, files: map[string]string{
	"composer.json":              composerWith("laravel/framework", "debian.php", ""),
	"debian.php":                 "<?php require_once 'Illuminate/autoload.php';",
	"bootstrap/cache/.gitignore": "", "storage/framework/views/.gitignore": "", "src/.gitignore": "",
	"bootstrap/app.php": `<?php
require __DIR__ . '/../vendor/autoload.php';
$app = new Illuminate\Foundation\Application(dirname(__DIR__));
$app->singleton(Illuminate\Contracts\Console\Kernel::class, Illuminate\Foundation\Console\Kernel::class);
$app->singleton(Illuminate\Contracts\Debug\ExceptionHandler::class, Illuminate\Foundation\Exceptions\Handler::class);
$app->booted(fn () => $app['router']->get('/shop/{id}', fn () => view('page', ['name' => decrypt(encrypt('Laravel'))])));
return $app;`,
	"artisan": `<?php exit((require 'bootstrap/app.php')->make(Illuminate\Contracts\Console\Kernel::class)
  ->handle(new Symfony\Component\Console\Input\ArgvInput, new Symfony\Component\Console\Output\ConsoleOutput));`,
	"public/index.php": `<?php (require '../bootstrap/app.php')->make(Illuminate\Foundation\Http\Kernel::class)->handle(Illuminate\Http\Request::capture())->send();`,
	"config/app.php": `<?php return ['env' => env('APP_ENV'), 'key' => env('APP_KEY'), 'cipher' => 'AES-256-CBC', 'providers' => [
  Illuminate\Foundation\Providers\ConsoleSupportServiceProvider::class,
  ...array_map(fn ($n) => "Illuminate\\$n\\{$n}ServiceProvider", ['Cache', 'Database', 'Encryption', 'Filesystem', 'Queue', 'View'])]];`,
	"config/cache.php":               "<?php return ['default' => 'array', 'stores' => ['array' => ['driver' => 'array']]];",
	"config/view.php":                "<?php return ['paths' => [resource_path('views')], 'compiled' => storage_path('framework/views')];",
	"resources/views/page.blade.php": "hello from {{ $name }} in {{ app()->environment() }}",
}}

var symfony = app{path: "/shop/1", want: "hello from Symfony in prod with a secret", limit: debianFramework,
	files: map[string]string{
		"composer.json": composerWith("symfony/framework-bundle", "debian.php",
			`"post-install-cmd": ["@php bin/console cache:clear"]`),
		"debian.php":                     "<?php require_once 'Symfony/Bundle/FrameworkBundle/autoload.php'; require_once 'Symfony/Component/Console/autoload.php';",
		"config/bundles.php":             `<?php return [Symfony\Bundle\FrameworkBundle\FrameworkBundle::class => ['all' => true]];`,
		"config/packages/framework.yaml": "framework: {secret: '%env(APP_SECRET)%'}\n", "config/services.yaml": "",
		"config/routes/shop.yaml": "shop: {path: '/shop/{id}', controller: 'kernel::page'}\n",
		"src/Kernel.php": `<?php
namespace App;
class Kernel extends \Symfony\Component\HttpKernel\Kernel {
  use \Symfony\Bundle\FrameworkBundle\Kernel\MicroKernelTrait;
  function page() {
    return new \Symfony\Component\HttpFoundation\Response("hello from Symfony in $this->environment" . ($this->container->getParameter('kernel.secret') ? ' with a secret' : ''));
  }
}`,
		"bin/console": `<?php require 'vendor/autoload.php'; (new Symfony\Bundle\FrameworkBundle\Console\Application(new App\Kernel($_SERVER['APP_ENV'], false)))->run();`,
		// Symfony's runtime looks for the environment in these two places only.
		"public/index.php": `<?php require '../vendor/autoload.php';
(new App\Kernel($_SERVER['APP_ENV'] ?? $_ENV['APP_ENV'] ?? 'dev', false))->handle(Symfony\Component\HttpFoundation\Request::createFromGlobals())->send();`,
	}}
