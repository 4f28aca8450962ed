//! Restricts templates to a subset of Jinja, before minijinja reads them.
//!
//! Fuel limits instructions and bytes, but not the depth of the compiler's recursion, and not the work of one
//! instruction on a list that is nested in itself or repeated lazily. A stack overflow would end a router or a relay.
//! So tags are short, nesting is shallow, and a template cannot assign variables, compute or put variables into lists.

use super::Mistake;

/// Maximum length of a tag, in bytes.
const MAX_TAG: usize = 2_000;

/// Maximum number of names, values and operators in a tag.
const MAX_TOKENS: usize = 60;

/// Maximum depth of brackets in a tag.
const MAX_BRACKETS: usize = 4;

/// Maximum depth of `if`, `for` and `block`. Each `elif` is one level deeper than the branch before it.
const MAX_NESTING: usize = 24;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Token<'a> {
    Name(&'a str),
    /// A string or a number.
    Constant,
    Sign(char),
}

/// Finds the tags as minijinja does, and checks each one.
pub(super) fn check(source: &str) -> Result<(), Mistake> {
    // The depth before each statement that is still open.
    let (mut open, mut depth) = (Vec::new(), 0);
    let mut rest = source;
    while let Some(start) = rest.find('{') {
        let tag = &rest[start..];
        let mistake = |problem: String| Mistake {
            line: Some(source[..source.len() - tag.len()].matches('\n').count() + 1),
            problem,
        };
        let end = match tag.get(..2) {
            Some("{{") => "}}",
            Some("{%") => "%}",
            Some("{#") => {
                let unclosed = || mistake("the comment does not end; add #}, or a space between { and #".to_owned());
                rest = tag[2..].split_once("#}").ok_or_else(unclosed)?.1;
                continue;
            }
            _ => {
                rest = &tag[1..];
                continue;
            }
        };
        let (tokens, after) = tokens(&tag[2..], end).map_err(mistake)?;
        if end == "%}" {
            match tokens.first() {
                Some(Token::Name("if" | "for" | "block")) => {
                    open.push(depth);
                    depth += 1;
                }
                Some(Token::Name("elif")) => depth += 1,
                Some(Token::Name("endif" | "endfor" | "endblock")) => depth = open.pop().unwrap_or(depth),
                Some(Token::Name("else" | "extends")) => {}
                _ => {
                    return Err(mistake(
                        "this statement is not available; use extends, block, if or for".to_owned(),
                    ));
                }
            }
        }
        if depth > MAX_NESTING {
            return Err(mistake(format!(
                "if, elif, for and block are nested more than {MAX_NESTING} deep; nest fewer"
            )));
        }
        check_tokens(&tokens).map_err(mistake)?;
        rest = after;
    }
    Ok(())
}

/// The tokens of a tag up to its `end`, and the text after it.
fn tokens<'a>(tag: &'a str, end: &str) -> Result<(Vec<Token<'a>>, &'a str), String> {
    let unclosed = || format!("the tag does not end; add {end}");
    // These signs next to a delimiter control white space.
    let without_control = |text: &'a str| text.strip_prefix(['-', '+']).unwrap_or(text);
    let (mut tokens, mut rest) = (Vec::new(), without_control(tag));
    loop {
        rest = rest.trim_ascii_start();
        if tokens.len() > MAX_TOKENS || tag.len() - rest.len() > MAX_TAG {
            return Err(format!("the tag is too long; end it with {end}, or split it"));
        }
        if let Some(after) = without_control(rest).strip_prefix(end) {
            return Ok((tokens, after));
        }
        let word = rest
            .find(|c: char| !c.is_ascii_alphanumeric() && c != '_')
            .unwrap_or(rest.len());
        let (token, length) = match rest.chars().next().ok_or_else(unclosed)? {
            quote @ ('"' | '\'') => (
                Token::Constant,
                string_length(rest, quote).ok_or("the string does not end; add a quote")?,
            ),
            '0'..='9' => (
                Token::Constant,
                rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len()),
            ),
            _ if word > 0 => (Token::Name(&rest[..word]), word),
            sign @ ('.' | ',' | '|' | '~' | '(' | ')' | '[' | ']' | '=' | '!' | '<' | '>') => (Token::Sign(sign), 1),
            other => {
                return Err(format!(
                    "{other:?} is not available in a tag; write names, texts in straight quotes, comparisons and filters, and end with {end}"
                ));
            }
        };
        tokens.push(token);
        rest = &rest[length..];
    }
}

/// Length of the string at the start of `text`, with its quotes.
fn string_length(text: &str, quote: char) -> Option<usize> {
    let mut chars = text.char_indices().skip(1);
    while let Some((index, c)) = chars.next() {
        if c == quote {
            return Some(index + 1);
        } else if c == '\\' {
            chars.next();
        }
    }
    None
}

fn check_tokens(tokens: &[Token<'_>]) -> Result<(), String> {
    let mut brackets = 0_usize;
    for (index, token) in tokens.iter().enumerate() {
        match token {
            Token::Name(name @ ("self" | "recursive")) => return Err(format!("{name} is not available; remove it")),
            Token::Sign('(' | '[') => brackets += 1,
            Token::Sign(')' | ']') => {
                brackets = brackets.checked_sub(1).ok_or("a bracket was not opened; remove it")?
            }
            _ => {}
        }
        if brackets > MAX_BRACKETS {
            return Err(format!("brackets are nested more than {MAX_BRACKETS} deep; nest fewer"));
        }
        let is_constant = matches!(
            tokens[index + 1..],
            [
                Token::Constant | Token::Name("true" | "false"),
                Token::Sign(',' | ']' | ')'),
                ..
            ] | [Token::Sign(']' | ')'), ..]
        );
        if matches!(token, Token::Sign('[' | ',')) && !is_constant {
            return Err("only a text in quotes or a number can follow [ or a comma, as in [\"de\", \"fr\"]".to_owned());
        }
    }
    // minijinja would look for the end of the tag only after the closing bracket.
    if brackets > 0 {
        Err("a bracket is not closed; close it".to_owned())
    } else {
        Ok(())
    }
}
