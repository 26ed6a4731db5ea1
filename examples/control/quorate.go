// Package quorate lets a test ask for faults. Copy this file to your project.
package quorate

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
)

// Step carries out one step of the scenario language, such as "crash: leader, for: 5s", and returns
// its description or its command's output. It fails the test if the step is invalid or cannot be
// carried out, and skips the test outside of Quorate.
func Step(t testing.TB, step string) string {
	t.Helper()
	if os.Getenv("QUORATE_CONTROL") == "" {
		t.Skip("needs `quorate run controlled -- TESTS`")
	}
	text, err := send(step)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// Restore heals the network and starts all members when the test ends. Give other faults a `for`.
func Restore(t testing.TB) {
	t.Cleanup(func() {
		Step(t, "heal:")
		_, _ = send("start: all") // fails if no member is down
		Step(t, "when: leader != none and joined(all), within: 2m")
	})
}

func send(step string) (string, error) {
	response, err := http.Post(os.Getenv("QUORATE_CONTROL"), "text/plain", strings.NewReader(step))
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", step, strings.TrimSpace(string(body)))
	}
	return string(body), err
}
