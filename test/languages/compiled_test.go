//go:build docker && languages

package languages

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/builder"
)

// rustServer returns a program that responds to every request with text.
func rustServer(text string) string {
	return `use std::io::{Read, Write};

fn main() {
    let port = std::env::var("PORT").expect("PORT");
    let server = std::net::TcpListener::bind(format!("0.0.0.0:{port}")).expect("listen");
    for client in server.incoming() {
        let mut client = client.expect("accept");
        let mut request = [0; 4096];
        let _ = client.read(&mut request);
        let text = "` + text + `";
        let _ = write!(client, "HTTP/1.1 200 OK\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{}", text.len(), text);
    }
}
`
}

const cargo = "[package]\nname = \"hello\"\nversion = \"0.1.0\"\nedition = \"2021\"\n"

func TestDockerRust(t *testing.T) {
	testApps(t, map[string]app{
		"cargo": {want: "hello from Rust",
			files: map[string]string{"Cargo.toml": cargo, "src/main.rs": rustServer("hello from Rust")}},
		"procfile": {want: "hello from target",
			files: map[string]string{"Cargo.toml": cargo, "src/main.rs": rustServer("hello from target"),
				"Procfile": "web: ./target/release/hello\n"}},
	})
}

// Pushed files have the times of their commits, so Cargo could mistake an older commit for already built.
func TestDockerRustBuildsAnOlderCommit(t *testing.T) {
	b, id := newBuilder(t)
	for _, text := range []string{"second commit", "first commit"} {
		a := app{want: text, files: map[string]string{"Cargo.toml": cargo, "src/main.rs": rustServer(text)}}
		dir := a.tree(t)
		if text == "first commit" {
			old := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
			if err := os.Chtimes(filepath.Join(dir, "src/main.rs"), old, old); err != nil {
				t.Fatal(err)
			}
		}
		result, err := b.Build(t.Context(), builder.Request{App: "shop", Dir: dir, Log: t.Output()})
		if err != nil {
			t.Fatal(err)
		}
		a.checkResponse(t, b, id, result)
	}
}

const javaServer = `package shop;

import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;

public class Main {
    public static void main(String[] args) throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress(Integer.parseInt(System.getenv("PORT"))), 0);
        server.createContext("/", exchange -> {
            byte[] text = ("hello from Java " + System.getProperty("java.specification.version")).getBytes();
            exchange.sendResponseHeaders(200, text.length);
            exchange.getResponseBody().write(text);
            exchange.close();
        });
        server.start();
    }
}
`

const pom = `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>shop</groupId>
  <artifactId>shop</artifactId>
  <version>1.0</version>
  <properties>
    <maven.compiler.source>17</maven.compiler.source>
    <maven.compiler.target>17</maven.compiler.target>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  <build><plugins><plugin>
    <artifactId>maven-jar-plugin</artifactId>
    <configuration><archive><manifest><mainClass>shop.Main</mainClass></manifest></archive></configuration>
  </plugin></plugins></build>
</project>
`

func TestDockerJava(t *testing.T) {
	testApps(t, map[string]app{
		"maven": {want: "hello from Java 17", files: map[string]string{
			"src/main/java/shop/Main.java": javaServer,
			"pom.xml":                      pom,
		}},
		"procfile": {want: "hello from Java 17", files: map[string]string{
			"src/main/java/shop/Main.java": javaServer, "pom.xml": pom,
			"Procfile": "web: java $JAVA_OPTS -jar target/shop-*.jar\n",
		}},
		"maven wrapper": {want: "hello from Java 17", limit: "a script in the wrapper's place calls Debian's Maven",
			files: map[string]string{
				"Main.txt": javaServer, "pom.xml": pom, ".mvn/wrapper/maven-wrapper.properties": "",
				"mvnw": "install -D Main.txt src/main/java/shop/Main.java && exec mvn \"$@\"\n",
			}},
		"gradle wrapper, spring boot": {want: "hello from Java 17",
			limit: "without Spring: only the task, the jar and the port; a script in the wrapper's place calls Debian's Gradle", files: map[string]string{
				"src/main/java/shop/Main.java":             strings.Replace(javaServer, "PORT", "SERVER_PORT", 1),
				"system.properties":                        "java.runtime.version=17\n",
				"gradlew":                                  "exec gradle --offline -b offline.gradle \"$@\"\n",
				"gradle/wrapper/gradle-wrapper.properties": "",
				"build.gradle":                             "plugins {\n    id 'java'\n    id 'org.springframework.boot' version '3.2.0'\n}\n",
				"offline.gradle":                           "apply plugin: 'java'\njar.manifest.attributes('Main-Class': 'shop.Main')\ntask bootJar(dependsOn: jar)\n",
			}},
		"gradle": {want: "hello from Java 17", files: map[string]string{
			"src/main/java/shop/Main.java": javaServer, "settings.gradle": "rootProject.name = 'shop'\n",
			"system.properties": "java.runtime.version=17\n",
			"build.gradle":      "plugins {\n    id 'java'\n    id 'application'\n}\n\nmainClassName = 'shop.Main'\n",
		}},
	})
}

func TestDockerDotnet(t *testing.T) {
	const sdk = "mcr.microsoft.com/dotnet/sdk:10.0"
	offline := map[string]string{"nuget.config": "<configuration><packageSources><clear/></packageSources></configuration>"}
	testApps(t, map[string]app{
		"web": {image: sdk, prepare: "dotnet new web -n Shop -o . --no-restore", want: "Hello World!", files: offline},
		"solution with razor pages": {image: sdk, want: "Welcome", files: offline, prepare: `dotnet new webapp -o src/Shop --no-restore; rm -r src/Shop/wwwroot/lib
dotnet new classlib -o src/Lib --no-restore; dotnet add src/Shop reference src/Lib; dotnet new sln; dotnet sln add src/Shop`},
	})
}
