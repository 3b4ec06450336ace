package redact

import (
	"strings"
	"testing"
)

func TestFile(t *testing.T) {
	const file = `cluster: shop # the password is hidden1
services:
  web:
    addresses: [10.71.100.1]
    run: [/usr/bin/web, --password, hidden2]
    check: {http: "http://u:hidden3@{address}/?token=hidden4"}
notify:
  - webhook: {url: "https://hooks.example/hidden5", token-file: /etc/srr/token}
  - command:
      - /usr/bin/tell
      - hidden6
`
	out, err := File([]byte(file))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"cluster: shop", "10.71.100.1", "/usr/bin/web", "/usr/bin/tell", "hooks.example", "/etc/srr/token"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("%q is missing:\n%s", want, out)
		}
	}
	if strings.Contains(string(out), "hidden") {
		t.Errorf("it still has a secret:\n%s", out)
	}
	if out, err := File([]byte("a: [hidden")); err == nil || strings.Contains(err.Error()+string(out), "hidden") {
		t.Errorf("a file with a mistake: %s %v", out, err)
	}
}

// TestFileWithMistakes: a user who asks for help often has an invalid file.
func TestFileWithMistakes(t *testing.T) {
	for file, want := range map[string]string{
		`webhook: "https://hooks.example?token=hidden"`:                       "hooks.example",
		`http: "http://{address}:80#hidden"`:                                  "{address}:80",
		`{http: "http://{address}/", z: 1}`:                                   "http://{address}/\nz",
		`http: "http://anna:hidden@{address}/"`:                               "{address}",
		`webhook: hooks.example/hidden`:                                       "hooks.example",
		`run: /usr/bin/web --password hidden`:                                 "/usr/bin/web",
		`run: [/usr/bin/web --password hidden]`:                               "/usr/bin/web",
		`container: {image: web, options: [-eP=hidden]}`:                      "image: web",
		`run: [web, --password, hidden]`:                                      "web",
		`dns-update: {name: www, key: hidden, secret: hidden}`:                "www",
		`dns-update: {name: www, key-file: "srr:hiddenhiddenhiddenhidden=="}`: "www",
		`publish: [curl, -u, "anna:hidden"]`:                                  "curl",
		`command: curl -u anna:hidden http://x/`:                              "curl",
		`exec: /usr/bin/web --password hidden`:                                "/usr/bin/web",
		`parameters: {test_passwd: hidden}`:                                   "test_passwd",
		`params: [hidden]`:                                                    "params",
		`parameters: {passwd=hidden}`:                                         "parameters",
		`rnu: [/usr/bin/web, hidden]`:                                         "/usr/bin/web",
		`mail: {user: anna, password: hidden}`:                                "anna",
		`webhook: {token: [hidden], token-file: /etc/tok}`:                    "/etc/tok",
	} {
		out, err := File([]byte(file))
		if err != nil || !strings.Contains(string(out), want) || strings.Contains(string(out), "hidden") {
			t.Errorf("%s becomes %s (%v)", file, out, err)
		}
	}
	wide := "\xff\xfe" + strings.Join(strings.Split("run: [/usr/bin/web, hidden]\n", ""), "\x00") + "\x00" // UTF-16
	if out, err := File([]byte(wide)); err == nil {
		t.Errorf("a file in UTF-16 becomes %q", out)
	}
}

// TestSum: it distinguishes texts, and cannot be computed with another key.
func TestSum(t *testing.T) {
	sum := Sum("hidden")
	if len(sum) != 8 || sum != Sum("hid"+"den") || sum == Sum("other") {
		t.Errorf("%s, then %s, and %s for another text", sum, Sum("hidden"), Sum("other"))
	}
	defer func(key []byte) { sumKey = key }(sumKey)
	sumKey = []byte("of another process")
	if sum == Sum("hidden") {
		t.Error("the sum does not depend on the key")
	}
}
