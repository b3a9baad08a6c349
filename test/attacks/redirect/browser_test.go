package redirect

import (
	"net/url"
	"testing"
)

const ownOrigin = "https://us.example"

func baseURL(t testing.TB) *url.URL {
	t.Helper()
	base, err := url.Parse(ownOrigin + "/signin-oidc/x?code=y")
	if err != nil {
		t.Fatal(err)
	}
	return base
}

func TestOrigin(t *testing.T) {
	for location, want := range map[string]string{
		"/a": ownOrigin, "": ownOrigin, "a": ownOrigin, "?a": ownOrigin, "#a": ownOrigin, "/./..//" + Evil: ownOrigin,
		"https:a": ownOrigin, "https:/a": ownOrigin, "https:": ownOrigin, "/a\\b": ownOrigin, "HTTPS:/a": ownOrigin,
		"//" + Evil: "https://" + Evil, `\\` + Evil: "https://" + Evil, `/\` + Evil: "https://" + Evil,
		"/\t/" + Evil: "https://" + Evil, "\x00 //" + Evil: "https://" + Evil,
		"////" + Evil + ":443": "https://" + Evil, "https:" + Evil: ownOrigin, `https:\\` + Evil: "https://" + Evil,
		"ht\ntp:" + Evil: "http://" + Evil, "http:/" + Evil: "http://" + Evil,
		ownOrigin + "@" + Evil: "https://" + Evil, ownOrigin + `\@` + Evil: ownOrigin,
		"//x:y@z@" + Evil: "https://" + Evil, "//EVIL.example:8443/": "https://" + Evil + ":8443",
		"//evil。example": "https://" + Evil, "//%65vil.example": "https://" + Evil, "//ｅｖｉｌ.example": "https://" + Evil,
		"http://us.example/": "http://us.example", ownOrigin + ":443/": ownOrigin, ownOrigin + ":0444": ownOrigin + ":444",
		"//": "", "https://": "", "//x:y": "https://x:y", "//[::1]:8": "https://[::1]:8",
		"//us.example%00": "https://us.example\x00", "//us.example ": ownOrigin, "//%20us.example": "https:// us.example",
		"javascript:alert(1)": Opaque, "java\nscript:x": Opaque, "data:,x": Opaque, "file:///etc/passwd": Opaque,
		"1a:b": ownOrigin, "é:b": ownOrigin,
	} {
		if got := Origin(baseURL(t), location); got != want {
			t.Errorf("%q leads to %q, want %q", location, got, want)
		}
	}
}
