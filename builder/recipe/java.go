package recipe

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"paas/builder/detect"
	"paas/cluster"
)

// javaApp is the build plan for a Java or Kotlin app.
type javaApp struct {
	release  Release
	adapts   bool // see cluster.ObservedSettings
	gradle   bool
	wrapper  bool   // the tree has a wrapper for the build tool
	windows  bool   // the wrapper has Windows line ends
	settings bool   // the tree has Maven's settings.xml
	module   string // the folder with the program, "." for the root
	pack     javaPackaging
	layers   bool     // Spring Boot can split its jar into layers
	called   string   // the output folder from which the app's own commands start programs
	tools    []string // Debian packages that the build needs
	start    []string
}

// javaPackaging is a way to build a self-contained program.
type javaPackaging struct {
	name string
	// mark detects it in a build file.
	mark func() *regexp.Regexp
	task string // the Gradle task; "" if only Maven supports it
	// folder holds the build's output. It is "" if the output is a jar.
	folder string
	start  string
}

var javaPackagings = []javaPackaging{
	{"Quarkus", cluster.Pattern(`io\.quarkus`), "build -x test", "quarkus-app", "java -jar quarkus-run.jar"},
	{"Spring Boot", cluster.Pattern(`spring-boot-maven-plugin|(?:\bid|plugin)[\s(:=]*["']org\.springframework\.boot["']|` +
		`libs\.plugins\.(?:org\.)?spring(?:framework)?\.?[bB]oot\s*\)`), "bootJar", "", "java -jar app.jar"},
	{"Ktor", cluster.Pattern(`io\.ktor\.plugin|libs\.plugins\.ktor`), "buildFatJar", "", "java -jar app.jar -port=$PORT"},
	{"shadow", cluster.Pattern(`com\.gradleup\.shadow|johnrengelman\.shadow|libs\.plugins\.shadow`), "shadowJar", "",
		"java -jar app.jar"},
	{"an executable jar",
		cluster.Pattern(`maven-shade-plugin|maven-assembly-plugin|<mainClass>|micronaut-maven-plugin`), "", "", "java -jar app.jar"},
	{"application", cluster.Pattern(`(?m)["'\x60]application["'\x60]|(?:^|[{;])\s*application\s*(?:$|[;}{])|io\.micronaut\.application`),
		"installDist", "install", "bin/start"},
}

// javaPorts are the variables from which frameworks take their port.
var javaPorts = []struct{ mark, variable string }{
	{"io.quarkus", "QUARKUS_HTTP_PORT"}, {"org.springframework.boot", "SERVER_PORT"}, {"io.micronaut", "MICRONAUT_SERVER_PORT"},
}

var (
	gradleFiles = []string{"build.gradle", "build.gradle.kts"}
	builtJavaRE = cluster.Pattern(`([\w.-]+/)*(target|build)/`)
	springRE    = cluster.Pattern(`spring-boot-starter-parent</artifactId>\s*<version>(\d+\.\d+)|` +
		`org\.springframework\.boot["']\s*\)?[\s.]*version\s*\(?["'](\d+\.\d+)`)
	gradleToolRE = cluster.Pattern(`gradle-(\d+\.\d+)`)
	// javaLevelRE finds the Java version in Maven and Gradle build files.
	javaLevelRE = cluster.Pattern(`(?:<(?:maven\.compiler\.release|java\.version|jdk\.version|release|` +
		`maven\.compiler\.target|maven\.compiler\.source)>|JavaLanguageVersion\.of\(|jvmToolchain\(|` +
		`(?:source|target)Compatibility\s*=\s*(?:JavaVersion\.VERSION_)?["']?)\s*(?:1[._])?(\d+)`)
	javaFileRE = cluster.Pattern(`(?m)^\s*(?:java\.runtime\.version\s*=|java\s*=)?\s*(?:[a-z]+-)?(?:1\.)?(\d+)`)
)

func planJava(src source) (*Recipe, error) {
	j := &javaApp{adapts: src.settings.Observed.Adapt,
		gradle: !detect.Exists(src, "pom.xml"), settings: detect.Exists(src, "settings.xml"),
		called: src.commandFolder(builtJavaRE())}
	j.wrapper = detect.Exists(src, "mvnw") && detect.Exists(src, ".mvn/wrapper/maven-wrapper.properties")
	if j.gradle {
		j.wrapper = detect.Exists(src, "gradlew") && detect.Exists(src, "gradle/wrapper/gradle-wrapper.properties")
	}
	j.windows = j.wrapper && strings.Contains(src.head(j.wrapperScript()), "\r\n")
	// Without unzip, Maven's wrapper downloads another archive than the one that the checksum is for.
	if j.wrapper && !j.gradle && strings.Contains(src.text(".mvn/wrapper/maven-wrapper.properties"), "distributionSha256Sum") {
		j.tools = []string{"unzip"}
	}
	text, err := j.findProgram(src)
	if err != nil {
		return nil, err
	}
	j.release = javaRelease(src, text)
	if m := springRE().FindStringSubmatch(text); m != nil {
		j.layers = j.pack.name == "Spring Boot" && inRange(m[1]+m[2]+".0", ">= 3.3")
	}
	if !src.settings.DefinesWeb() {
		command := j.pack.start
		for _, p := range javaPorts {
			if strings.Contains(text, p.mark) {
				command = "env " + p.variable + "=$PORT " + command
				break
			}
		}
		j.called, j.start = "", detect.Argv(command)
	}
	var notes []string
	if j.module != "." {
		notes = append(notes, "using the program in "+j.module)
	}
	return &Recipe{Bases: []Base{{Build: j.buildImage(), Run: "eclipse-temurin:" + j.release.Version + "-jre"}},
		Notes: notes, Release: j.release,
		write: j.write, test: j.writeTest}, nil
}

// findProgram finds the module that builds a program, and returns the text of its build files.
func (j *javaApp) findProgram(src source) (text string, err error) {
	names := []string{"pom.xml"}
	if j.gradle {
		names = gradleFiles
	}
	root := ""
	for _, name := range names {
		root += src.buildFile(name)
	}
	for _, file := range src.find(2, names...) {
		text := src.buildFile(file)
		if !slices.Contains(names, path.Base(file)) || !plainPathRE().MatchString(file) ||
			strings.Contains(text, "<packaging>pom</packaging>") {
			continue
		}
		applied := notAppliedRE().ReplaceAllString(text, "")
		for _, p := range javaPackagings {
			if p.mark().MatchString(applied) && (p.task != "" || !j.gradle) && (p.folder != "install" || j.gradle) {
				j.module, j.pack = path.Dir(file), p
				return text + root, nil
			}
		}
	}
	j.module = "."
	if src.settings.DefinesWeb() && j.called != "" {
		j.pack = javaPackaging{task: "build -x test"}
		return root, nil
	}
	e := detect.Failed("java", "the build does not produce an executable program")
	if j.gradle {
		return "", e.Because("no build file uses the Spring Boot, Quarkus, Ktor, shadow or application plugin").
			WithHint("add id 'application' to the plugins in build.gradle, and set the main class: application { " +
				"mainClass = 'shop.Main' }")
	}
	if strings.Contains(root, "<packaging>war</packaging>") {
		return "", e.Because("pom.xml builds a .war file, which needs a server such as Tomcat").
			WithHint("add a Dockerfile that builds the file and copies it into the server's image (for tomcat, to " +
				"webapps/ROOT.war)")
	}
	return "", e.Because("no pom.xml has a mainClass or uses the Spring Boot, Quarkus, Micronaut or maven-shade-plugin plugin").
		WithHint("add maven-shade-plugin with a mainClass to pom.xml, or add a Dockerfile")
}

var (
	// gradleCommentRE matches strings, which may contain // and /*, and comments.
	gradleCommentRE = cluster.Pattern(`("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')|//.*|(?s:/\*.*?\*/)`)
	xmlCommentRE    = cluster.Pattern(`(?s)<!--.*?-->`)
	// notAppliedRE matches a Gradle plugin that is declared only for the subprojects.
	notAppliedRE = cluster.Pattern(`\b(?:id|alias)[\s(]*[\w."'-]+\s*\)?(?:[\s.]*version[\s(]*[^\s;)]+\s*\)?)?[\s.]*apply[\s(]*false`)
)

// buildFile returns a build file of Maven or Gradle without its comments.
func (s source) buildFile(name string) string {
	if path.Ext(name) == ".xml" {
		return xmlCommentRE().ReplaceAllString(s.text(name), "")
	}
	return gradleCommentRE().ReplaceAllString(s.text(name), "$1")
}

// javaRelease returns the oldest LTS release that is at least the requested version.
func javaRelease(src source, build string) Release {
	asked := javaConstraint(src, build)
	wanted := asked.text
	level, err := strconv.Atoi(wanted)
	if err != nil {
		return javaReleases.release(defaultJava(src))
	}
	for i := len(javaReleases.lines) - 1; i >= 0; i-- {
		if n, err := strconv.Atoi(javaReleases.lines[i].version); err == nil && n >= level {
			chosen := javaReleases.release(i)
			chosen.File = asked.file
			return chosen
		}
	}
	return Release{Language: javaReleases.language, Version: wanted, File: asked.file, Unknown: javaReleases.unknown(asked)}
}

// javaConstraint finds the requested version in the files of version managers, or else in the build files.
func javaConstraint(src source, build string) constraint {
	for _, name := range []string{"system.properties", ".java-version", ".sdkmanrc"} {
		if text := firstMatch(javaFileRE(), src.text(name)); text != "" {
			return src.constraint(text, name, text)
		}
	}
	w := src.toolVersion("java")
	if w.text = firstMatch(javaFileRE(), w.text); w.text != "" {
		return w
	}
	text := firstMatch(javaLevelRE(), build)
	for _, name := range append([]string{"pom.xml"}, gradleFiles...) {
		if w = src.constraint(text, name, javaLevelRE().FindString(build)); w.line > 0 {
			return w
		}
	}
	return constraint{text: text, file: "the module's build file"}
}

// defaultJava returns the index of the newest release on which the app's Gradle runs.
func defaultJava(src source) int {
	version := firstMatch(gradleToolRE(), src.text("gradle/wrapper/gradle-wrapper.properties"))
	switch {
	case inRange(version, "< 8.5"):
		return 2 // Java 17
	case inRange(version, "< 9.1"):
		return 1 // Java 21
	}
	return 0
}

// buildImage returns an image with the compiler, and with the build tool unless the tree has a wrapper.
func (j *javaApp) buildImage() string {
	version := j.release.Version
	switch {
	case j.wrapper:
		return "eclipse-temurin:" + version + "-jdk"
	case !j.gradle:
		return "maven:3-eclipse-temurin-" + version
	case version == "8" || version == "11": // Gradle 9 needs Java 17
		return "gradle:8-jdk" + version
	}
	return "gradle:9-jdk" + version
}

func (j *javaApp) write(d *dockerfile) {
	d.fromWithPackages(d.Base.Build, "build", j.tools...)
	d.line("WORKDIR /src")
	if j.gradle {
		d.line("ENV GRADLE_USER_HOME=/cache")
	} else {
		// A build ends before the optimizing compiler has paid off. Without that, the code cache would be smaller.
		d.line(`ENV MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m"`)
	}
	d.line("COPY . .")
	if j.windows {
		d.run(housekeeping("Converting the wrapper's line ends", `sed -i 's/\r$//' `+j.wrapperScript()))
	}
	cache := "/root/.m2"
	if j.gradle {
		cache = "/cache"
	}
	build := j.build()
	if j.adapts && j.packagedBy(d.command.Command) {
		build, d.command = d.command, Step{}
	}
	d.runBuildCommand()
	d.runWithConfig(build.then(minor("Finding the built program", "mkdir /result && "+j.result())), cache)
	if j.layers && j.called == "" {
		d.run(minor("Unpacking the jar", "java -Djarmode=tools -jar /result/out/app.jar extract --destination /layers"))
	}
	d.lastStage(d.Base.Run)
	d.createAppFolder(1000)
	d.line("WORKDIR /app")
	d.line(`ENV HOME=/app JAVA_TOOL_OPTIONS="-XX:MaxRAMPercentage=75.0 -XX:+ExitOnOutOfMemoryError"`)
	switch {
	case j.called != "":
		d.line("COPY --from=build --chown=1000:1000 /result/out ./%s", j.called)
	case j.layers:
		d.line("COPY --from=build /layers/lib ./lib")
		d.line("COPY --from=build /layers/app.jar ./")
	default:
		d.line("COPY --from=build --chown=1000:1000 /result/out ./")
	}
	d.line("USER 1000:1000")
	d.start(j.start)
}

func (j *javaApp) wrapperScript() string {
	if j.gradle {
		return "gradlew"
	}
	return "mvnw"
}

var (
	mavenPackagesRE  = cluster.Pattern(`\bmvnw?\s([^;&|]*\s)?(package|verify|install)(\s|$)`)
	gradlePackagesRE = cluster.Pattern(`\bgradlew?\s([^;&|]*[\s:])?(build|assemble)(\s|$)`)
)

// packagedBy reports whether a build command makes the program. Packaging it again would drop that command's profiles.
func (j *javaApp) packagedBy(command string) bool {
	if !j.gradle {
		return mavenPackagesRE().MatchString(command)
	}
	task, _, _ := strings.Cut(j.pack.task, " ")
	assembled := task == "bootJar" || task == "build" // the other tasks are not always part of "assemble"
	return slices.Contains(strings.Fields(command), task) && strings.Contains(command, "gradle") ||
		assembled && gradlePackagesRE().MatchString(command)
}

func (j *javaApp) build() Step {
	if j.gradle {
		tool, task := "gradle", j.pack.task
		if j.wrapper {
			tool = "sh gradlew"
		}
		if j.module != "." {
			task = ":" + strings.ReplaceAll(j.module, "/", ":") + ":" + task
		}
		return compilation(tool + " --no-daemon " + task).as(strings.Replace(tool, "sh ", "./", 1) + " " + task)
	}
	command := "mvn"
	if j.wrapper {
		command = "sh mvnw"
	}
	if j.settings {
		command += " -s settings.xml"
	}
	command += " -B -DskipTests"
	if j.module != "." {
		command += " -pl " + j.module + " -am"
	}
	command += " package"
	return compilation(command).as(strings.NewReplacer("sh mvnw", "./mvnw", " -B", "").Replace(command))
}

// result returns the command that copies the build's output to /result/out. That is the folder that the app's commands name,
// the packaging's folder, or else the largest jar, which has all dependencies.
func (j *javaApp) result() string {
	built := path.Join(j.module, "target")
	if j.gradle {
		built = path.Join(j.module, "build")
	}
	switch {
	case j.called != "":
		return "cp -R " + j.called + " /result/out"
	case j.pack.folder == "install":
		return "cp -R " + built + "/install/* /result/out && ln -s \"$(ls /result/out/bin | grep -v '\\.bat$' | head -n 1)\" /result/out/bin/start"
	case j.pack.folder != "":
		return "cp -R " + built + "/" + j.pack.folder + " /result/out"
	}
	if j.gradle {
		built += "/libs"
	}
	return "mkdir /result/out && cp \"$(ls -S " + built +
		"/*.[jw]ar | grep -Ev -- '-(sources|javadoc|tests)\\.jar$' | head -n 1)\" /result/out/app.jar"
}
