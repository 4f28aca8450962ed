//! Writes the elements of a UBL file: groups in the namespace `cac`, and values in `cbc`.

use std::fmt::Write as _;

/// A file under construction.
pub(super) struct Xml {
    root: &'static str,
    text: String,
    depth: usize,
}

impl Xml {
    /// `root` is `Invoice` or `CreditNote`.
    pub(super) fn new(root: &'static str) -> Self {
        const UBL: &str = "urn:oasis:names:specification:ubl:schema:xsd";
        let text = format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<{root} xmlns=\"{UBL}:{root}-2\" \
             xmlns:cac=\"{UBL}:CommonAggregateComponents-2\" xmlns:cbc=\"{UBL}:CommonBasicComponents-2\">\n"
        );
        Self { root, text, depth: 1 }
    }

    fn line(&mut self, line: std::fmt::Arguments<'_>) {
        let _ = writeln!(self.text, "{}{line}", "  ".repeat(self.depth));
    }

    pub(super) fn group(&mut self, name: &str, content: impl FnOnce(&mut Self)) {
        self.line(format_args!("<cac:{name}>"));
        self.depth += 1;
        content(self);
        self.depth -= 1;
        self.line(format_args!("</cac:{name}>"));
    }

    /// A blank value is left out, because XRechnung forbids empty elements.
    pub(super) fn value(&mut self, name: &str, value: &str) {
        self.element(name, "", value);
    }

    /// Like [`Xml::value`], with an attribute.
    pub(super) fn value_with(&mut self, name: &str, (key, code): (&str, &str), value: &str) {
        self.element(name, &format!(" {key}=\"{}\"", escaped(code)), value);
    }

    fn element(&mut self, name: &str, attribute: &str, value: &str) {
        let value = escaped(value);
        if !value.trim().is_empty() {
            self.line(format_args!("<cbc:{name}{attribute}>{value}</cbc:{name}>"));
        }
    }

    pub(super) fn finish(self) -> String {
        format!("{}</{}>\n", self.text, self.root)
    }
}

/// Also leaves out the characters that XML forbids, and the marks of direction around the parts of a sentence.
fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            '\n' | '\t' => escaped.push(character),
            '\u{2066}'..='\u{2069}' | '\u{fffe}' | '\u{ffff}' => {}
            _ if character.is_control() => {}
            _ => escaped.push(character),
        }
    }
    escaped
}
