package platform

import "testing"

func TestParseOSPFd(t *testing.T) {
	const options = "\nCopyright 1996-2005\nconfigured with:\n\t'--prefix=/usr' "
	for _, c := range []struct {
		text, version string
		api           Support
	}{
		{"ospfd version 8.4.4" + options + "'--enable-ospfapi'", "8.4.4", Present},
		{"ospfd version 10.3" + options + "'--disable-ospfclient'", "10.3", Present},
		{"ospfd version 8.5.3" + options + "'--disable-ospfapi'", "8.5.3", Absent},
		{"FRRouting 7.5.1 (n1)." + options + "'--enable-ospfapi=no'", "7.5.1", Absent},
		{"ospfd version 9.1" + options + "'--disable-ospfapi' '--enable-ospfapi=yes'", "9.1", Present},
		{"ospfd version 9.1\n", "9.1", Undetermined},
		{"permission denied", "", Undetermined},
	} {
		if version, api := parseOSPFd(c.text); version != c.version || api != c.api {
			t.Errorf("%q: version %q, API %d", c.text, version, api)
		}
	}
}
