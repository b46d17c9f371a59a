package format

// Value is a text with two forms. Display is for terminals and the dashboard, and may be reworded. Piped must stay as
// it was released, because scripts match it and stored events contain it.
type Value struct{ Display, Piped string }

// Same returns a Value whose forms are equal.
func Same(text string) Value { return Value{text, text} }

// Reworded returns a Value that was released as piped.
func Reworded(display, piped string) Value { return Value{display, piped} }

// String returns the display form.
func (v Value) String() string { return v.Display }
