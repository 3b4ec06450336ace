package api

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"iter"
)

// MaxLine bounds one response, or one message of a stream, in bytes. A snapshot of 100 nodes with 1,000 services each
// is below 64 MB.
const MaxLine = 128 << 20

// Lines yields the messages of a newline-delimited JSON stream until it ends. An error ends the sequence: either the
// *Error that the server sent, or a read error that names the source. alive is called for each line, including
// keep-alives.
func Lines[T any](r io.Reader, source string, alive func()) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		lines := bufio.NewScanner(r)
		lines.Buffer(make([]byte, 0, 64<<10), MaxLine)
		for lines.Scan() {
			alive()
			if len(lines.Bytes()) == 0 {
				continue
			}
			v, err := decodeLine[T](lines.Bytes(), source)
			if !yield(v, err) || err != nil {
				return
			}
		}
		if err := lines.Err(); err != nil {
			var none T
			yield(none, fmt.Errorf("read the response of %s: %w", source, err))
		}
	}
}

// decodeLine decodes one message. A truncated one fails as invalid JSON.
func decodeLine[T any](line []byte, source string) (v T, err error) {
	var failed ErrorBody
	if bytes.HasPrefix(line, []byte(`{"error":{`)) && json.Unmarshal(line, &failed) == nil {
		return v, &failed.Error
	}
	if err = json.Unmarshal(line, &v); err != nil {
		err = fmt.Errorf("read the response of %s: %w", source, err)
	}
	return v, err
}
