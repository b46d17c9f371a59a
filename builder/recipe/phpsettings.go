package recipe

import (
	"fmt"
	"path"
	"strings"

	"paas/builder/detect"
	"paas/cluster"
)

// herokuPHPRE finds Heroku's launcher and its arguments.
var herokuPHPRE = cluster.Pattern(`((?:vendor/bin/)?heroku-php-(?:apache2|nginx))([^&|;<>#]*)`)

// planLauncher translates the arguments of Heroku's launcher. It reports whether a command calls the launcher.
func (p *phpApp) planLauncher(src source) (found bool, err error) {
	for _, command := range src.settings.Commands() {
		m := herokuPHPRE().FindStringSubmatch(command)
		if m == nil {
			continue
		}
		p.heroku = m[1]
		if strings.HasSuffix(p.heroku, "nginx") {
			p.notes = append(p.notes, "Apache serves the app in place of nginx")
		}
		return true, p.readArguments(src, strings.Fields(strings.NewReplacer(`"`, "", "'", "").Replace(m[2])))
	}
	return false, nil
}

func (p *phpApp) readArguments(src source, words []string) error {
	for ; len(words) > 0; words = words[1:] {
		switch word := words[0]; {
		case !strings.HasPrefix(word, "-"):
			if dir := path.Clean("/" + word); dir != "/" && plainPathRE().MatchString(dir) {
				p.root = dir
			} else if dir != "/" {
				return detect.Failed(detect.ProcFile, "cannot serve the directory %q", word).
					WithHint("use only letters, digits, dots, dashes and underscores in its name")
			}
		case len(word) == 2 && strings.Contains("CcFfilp", word[1:]) && len(words) > 1:
			p.applyFlag(src, word, words[1])
			words = words[1:]
		case len(word) > 2 && strings.Contains("CcFfilp", word[1:2]):
			p.applyFlag(src, word[:2], word[2:])
		default:
			p.warnings = append(p.warnings, fmt.Sprintf("%s: %s is ignored", path.Base(p.heroku), word))
		}
	}
	return nil
}

// applyFlag applies a flag of Heroku's launcher, or warns.
func (p *phpApp) applyFlag(src source, flag, value string) {
	what, file := path.Base(p.heroku)+" "+flag+" "+value, path.Clean(value)
	switch {
	case flag == "-c" || flag == "-C" && strings.HasSuffix(p.heroku, "nginx"):
		p.warnings = append(p.warnings, what+" is ignored, so files that it hides may be public: "+
			"move its rules to .htaccess, or add a Dockerfile")
	case flag == "-F" || flag == "-f":
		p.warnings = append(p.warnings, what+" is ignored because PHP runs in Apache, without FPM: put PHP settings in .user.ini")
	case flag == "-l":
		p.warnings = append(p.warnings, what+" is ignored: write logs to stderr")
	case flag == "-p":
		p.warnings = append(p.warnings, what+" is ignored: Apache listens on $PORT")
	case !plainPathRE().MatchString(file) || !detect.IsFile(src, file):
		p.warnings = append(p.warnings, what+" is ignored: the file is not in the source tree")
	case src.excludes(file):
		p.warnings = append(p.warnings, excludedWarning(file))
	case flag == "-i":
		p.ini, p.notes = append(p.ini, file), append(p.notes, file+" is added to PHP's settings")
	default:
		p.include, p.notes = file, append(p.notes, file+" is added to Apache's settings")
	}
}

// planUserINI applies the .user.ini of the document root to the whole app. Apache's PHP module does not read these
// files.
func (p *phpApp) planUserINI(src source) {
	root := path.Join(".", p.root)
	for _, file := range src.find(4, ".user.ini") {
		switch {
		case file == path.Join(root, ".user.ini") && src.excludes(file):
			p.warnings = append(p.warnings, excludedWarning(file))
		case file == path.Join(root, ".user.ini"):
			p.ini, p.notes = append(p.ini, file), append(p.notes, file+" is added to PHP's settings")
		case path.Base(file) == ".user.ini":
			p.warnings = append(p.warnings, fmt.Sprintf("%s is ignored: move its settings to %s, or use php_value in .htaccess",
				file, path.Join(root, ".user.ini")))
		}
	}
}

// copySettings adds the app's settings to those of PHP. Later files override earlier ones.
func (p *phpApp) copySettings(d *dockerfile) {
	for i, file := range p.ini {
		d.line("COPY %s $PHP_INI_DIR/conf.d/zz-app-%d.ini", file, i+1)
	}
}
