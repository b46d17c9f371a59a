package recipe

import (
	"maps"
	"slices"
	"strings"

	"paas/builder/detect"
)

// phpExtension is a PHP extension that the official images lack.
type phpExtension struct {
	name      string
	libraries []string // Debian packages to compile it
	configure string   // options, if it needs any
	pecl      bool     // it does not come with PHP's source
}

// builtinExtensions lists the extensions in every official image, each between spaces.
const builtinExtensions = " core ctype curl date dom fileinfo filter ftp hash iconv json libxml mbstring mysqlnd openssl pcre pdo pdo_sqlite phar posix " +
	"random readline reflection session simplexml sodium spl sqlite3 standard tokenizer xml xmlreader xmlwriter zlib "

var phpExtensions = []phpExtension{
	{name: "bcmath"}, {name: "calendar"}, {name: "exif"}, {name: "gettext"}, {name: "mysqli"}, {name: "opcache"},
	{name: "pcntl"}, {name: "pdo_mysql"}, {name: "shmop"},
	{name: "sockets"}, {name: "sysvmsg"}, {name: "sysvsem"}, {name: "sysvshm"},
	{name: "bz2", libraries: []string{"libbz2-dev"}},
	{name: "ffi", libraries: []string{"libffi-dev"}},
	{name: "gd", libraries: []string{"libfreetype-dev", "libjpeg-dev", "libpng-dev", "libwebp-dev"},
		configure: "--with-freetype --with-jpeg --with-webp"},
	{name: "gmp", libraries: []string{"libgmp-dev"}},
	{name: "intl", libraries: []string{"libicu-dev"}},
	{name: "ldap", libraries: []string{"libldap2-dev"}},
	{name: "pdo_pgsql", libraries: []string{"libpq-dev"}},
	{name: "pgsql", libraries: []string{"libpq-dev"}},
	{name: "soap", libraries: []string{"libxml2-dev"}},
	{name: "tidy", libraries: []string{"libtidy-dev"}},
	{name: "xsl", libraries: []string{"libxslt1-dev"}},
	{name: "zip", libraries: []string{"libzip-dev"}},
	{name: "apcu", pecl: true}, {name: "igbinary", pecl: true}, {name: "msgpack", pecl: true}, {name: "redis", pecl: true},
	{name: "amqp", pecl: true, libraries: []string{"librabbitmq-dev"}},
	{name: "imagick", pecl: true, libraries: []string{"libmagickwand-dev"}},
	{name: "memcached", pecl: true, libraries: []string{"libmemcached-dev", "libssl-dev", "zlib1g-dev"}},
	{name: "mongodb", pecl: true, libraries: []string{"libssl-dev"}},
}

// planExtensions collects the extensions that the app and its packages require, and the database drivers that
// frameworks load without requiring them.
func (p *phpApp) planExtensions(main composerPackage, lock composerLock, version string) error {
	wanted := map[string]string{} // the package that requires each extension
	for _, pkg := range append(lock.Packages, main) {
		for name := range pkg.Require {
			if ext, ok := strings.CutPrefix(strings.ToLower(name), "ext-"); ok {
				wanted[strings.ReplaceAll(strings.ReplaceAll(ext, "-", "_"), "zend_opcache", "opcache")] = pkg.Name
			}
		}
	}
	drivers := []string{"opcache"}
	switch {
	case hasPackage(main, lock, "laravel/framework"):
		drivers = append(drivers, "pcntl", "pdo_mysql", "pdo_pgsql")
	case hasPackage(main, lock, "doctrine/dbal") || hasPackage(main, lock, "doctrine/orm"):
		drivers = append(drivers, "pdo_mysql", "pdo_pgsql")
	case !p.composer:
		drivers = append(drivers, "mysqli", "pdo_mysql")
	}
	for _, name := range drivers {
		wanted[name] = ""
	}
	if !inRange(version+".0", "< 8.5") {
		delete(wanted, "opcache") // built in since PHP 8.5
	}
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		if strings.Contains(builtinExtensions, " "+name+" ") {
			continue
		}
		i := slices.IndexFunc(phpExtensions, func(e phpExtension) bool { return e.name == name })
		if i < 0 {
			return detect.Failed("composer.json", "cannot install the required PHP extension %s", name).
				Because("required by %s", wanted[name]).WithHint("add a Dockerfile that installs it")
		}
		p.extensions = append(p.extensions, phpExtensions[i])
	}
	return nil
}

// extensionsStep returns the command that compiles extensions with the official images' helper scripts.
func extensionsStep(extensions []phpExtension) string {
	var libraries, bundled, pecl, commands []string
	for _, e := range extensions {
		libraries = append(libraries, e.libraries...)
		if e.configure != "" {
			commands = append(commands, "docker-php-ext-configure "+e.name+" "+e.configure)
		}
		if e.pecl {
			pecl = append(pecl, e.name)
		} else {
			bundled = append(bundled, e.name)
		}
	}
	if len(bundled) > 0 {
		commands = append(commands, "docker-php-ext-install -j$(nproc) "+strings.Join(bundled, " "))
	}
	if len(pecl) > 0 {
		names := strings.Join(pecl, " ")
		commands = append(commands, "printf '\\n\\n\\n\\n\\n\\n\\n\\n' | pecl install "+names, "docker-php-ext-enable "+names)
	}
	if len(libraries) > 0 {
		slices.Sort(libraries)
		commands = append([]string{packagesStep(slices.Compact(libraries))}, commands...)
	}
	return strings.Join(commands, " \\\n    && ")
}
