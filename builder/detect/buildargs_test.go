package detect

import "testing"

func TestABaseThatDependsOnTheEngineIsRefused(t *testing.T) {
	rules := DockerfileRules{Args: map[string]string{"GIVEN": "x"}, Ours: func(string) bool { return false }}
	for text, refused := range map[string]bool{
		"ARG R=x/\nARG R\nFROM ${R}a":                         true,
		"ARG TARGETARCH\nARG B=a$TARGETARCH\nFROM $B":         true,
		"FROM a${TARGETSTAGE}":                                true,
		"ARG R\nFROM ${R-x/}a":                                true,
		"ARG R\nFROM ${R:-x/}a$R-$TARGETARCH":                 false,
		"ARG GIVEN=a\nARG GIVEN\nFROM $GIVEN":                 false,
		"ARG BUILDPLATFORM\nFROM --platform=$BUILDPLATFORM a": false,
	} {
		if _, err := rules.Check([]byte(text)); (err != nil) != refused {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestArgumentsMayNotConfigureBuildKit(t *testing.T) {
	for name, refused := range map[string]bool{"BUILDKIT_SYNTAX": true, "buildkit_x": true, "": true, "A=B": true, "app.version": false} {
		if err := CheckArg(name, "x"); (err != nil) != refused {
			t.Errorf("%q: %v", name, err)
		}
	}
}
