package recipe

import "testing"

const (
	webProject  = "<Project Sdk=\"Microsoft.NET.Sdk.Web\">\n<PropertyGroup><TargetFramework>net10.0</TargetFramework></PropertyGroup>\n</Project>\n"
	libProject  = "<Project Sdk=\"Microsoft.NET.Sdk\">\n<PropertyGroup><TargetFramework>net10.0</TargetFramework></PropertyGroup>\n</Project>\n"
	siteProject = "<Project Sdk=\"Microsoft.NET.Sdk.BlazorWebAssembly\">\n<PropertyGroup><TargetFramework>net10.0</TargetFramework></PropertyGroup>\n</Project>\n"
	testProject = "<Project Sdk=\"Microsoft.NET.Sdk\">\n<ItemGroup><PackageReference Include=\"Microsoft.NET.Test.Sdk\" /></ItemGroup>\n</Project>\n"
)

func TestDotnetDockerfiles(t *testing.T) {
	dockerfiles(t, map[string]map[string]string{
		"dotnet": {"Shop.csproj": webProject, "Program.cs": ""},
		"dotnet-solution": {"Shop.sln": "",
			"src/Shop.Web/Shop.Web.csproj":   "<Project Sdk=\"Microsoft.NET.Sdk.Web\"></Project>",
			"src/Shop.Core/Shop.Core.csproj": libProject, "test/Shop.Tests/Shop.Tests.csproj": testProject,
			"Directory.Build.props": "<Project><PropertyGroup><TargetFrameworks>net8.0;net10.0</TargetFrameworks></PropertyGroup></Project>", "global.json": `{"sdk": {"version": "10.0.100"}}`},
		"dotnet-blanks": {"My Shop/My Shop.csproj": "<Project Sdk=\"Microsoft.NET.Sdk.Web\"><TargetFramework>net10.0</TargetFramework><AssemblyName>Shop</AssemblyName></Project>", "My Shop.sln": ""},
		"dotnet-blazor": {"Site.csproj": siteProject},
		"dotnet-heroku": {"Shop.sln": "", "Api/Api.csproj": webProject, "Admin/Admin.csproj": webProject,
			"Procfile": "web: cd Api/bin/publish/; ./Api --urls http://*:$PORT\n"},
		"dotnet-procfile": {"Shop.sln": "", "Api/Api.csproj": webProject, "Admin/Admin.csproj": webProject,
			"Procfile": "web: dotnet Api.dll\nadmin: dotnet Admin.dll\n"},
	})
}

func TestDotnetRefusals(t *testing.T) {
	refusals(t, map[string]refused{
		"dotnet library": {map[string]string{"Lib.csproj": libProject}, []string{"no executable project", "dotnet new web"}},
		"dotnet ambiguous": {map[string]string{"X.sln": "", "A/A.csproj": webProject, "B/B.csproj": webProject},
			[]string{"A, B", "dotnet A.dll"}},
		"dotnet core 3": {map[string]string{"A.csproj": "<Project Sdk=\"Microsoft.NET.Sdk.Web\"><TargetFramework>net5.0</TargetFramework></Project>"}, []string{"A.csproj", "5.0", "10.0"}},
		"dotnet, bad sdk": {map[string]string{"A.csproj": webProject,
			"global.json": "{\"sdk\": {\n\"version\": \"10.0.100\\nRUN x\"}}"}, []string{"global.json line 2", "not a valid SDK version"}},
		"dotnet, bad json": {map[string]string{"A.csproj": webProject, "global.json": "{\n,}"}, []string{"global.json line 2"}},
	})
}
