//! The HTML of the mailbox: the list, and a mail in three views. maud escapes all text. A mail's own HTML is never part
//! of these pages; they show it in a sandboxed frame.

use maud::{DOCTYPE, Markup, html};

use crate::content::{Attachment, Content, Summary};
use crate::routes::{SANDBOX, Site};
use crate::store::Mail;

/// The ways to show a mail.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum View {
    /// The HTML; or the plain text, if the mail has no HTML.
    Best,
    Text,
    Source,
}

/// The list of mails, newest first. `page.js` adds those that arrive later.
pub(crate) fn list(site: &Site, mails: &[Summary]) -> Markup {
    let main = html! {
        h1 { "Inbox" }
        p #status role="status" {}
        section #empty .card hidden[!mails.is_empty()] {
            img src="/icon.svg" alt="" width="56" height="56";
            h2 { "No mail yet" }
            @if let Some(shop) = &site.shop {
                p {
                    "Buy a ticket with any address, such as ana@example.org. "
                    "The confirmation appears here by itself."
                }
                p { a.button href=(shop) target="_blank" { "Open the shop" } }
            } @else {
                p { "New mail appears here by itself." }
            }
            p.quiet { "Programs can send mail to " code { "smtp://" (site.smtp) } ", without TLS or a password." }
        }
        ol #mails .card hidden[mails.is_empty()] {
            @for mail in mails.iter().rev() { (row(mail)) }
        }
        template #row { (row(&Summary::default())) }
    };
    page(site, "Inbox", &main)
}

fn row(mail: &Summary) -> Markup {
    html! {
        li data-id=(mail.id) {
            a href=(mail.url) {
                strong.subject dir="auto" { (subject(mail)) }
                (time(mail))
                span.from dir="auto" { (mail.from) }
                span.to { "To " bdi { (mail.recipients.join(", ")) } }
            }
        }
    }
}

/// One mail.
pub(crate) fn mail(site: &Site, mail: &Mail, view: View) -> Markup {
    let content = Content::of(mail);
    let summary = &content.summary;
    let view = match view {
        View::Best if content.html.is_none() => View::Text,
        view => view,
    };
    let tab = |shown: View, path: &str, name: &str| {
        html! { a href={ (summary.url) (path) } aria-current=[(view == shown).then_some("page")] { (name) } }
    };
    // Images inside the HTML are shown there.
    let is_file = |attachment: &&Attachment| attachment.content_id.is_none() || content.html.is_none();
    let files: Vec<_> = content.attachments.iter().filter(is_file).collect();
    let main = html! {
        p.back { a href="/" { span aria-hidden="true" { "← " } "Inbox" } }
        h1 dir="auto" { (subject(summary)) }
        dl.envelope {
            dt { "From" } dd { bdi { (summary.from) } }
            dt { "To" } dd { bdi { (summary.recipients.join(", ")) } }
            @if let Some(reply_to) = &content.reply_to { dt { "Reply to" } dd { bdi { (reply_to) } } }
            dt { "Received" } dd { (time(summary)) }
        }
        @if !files.is_empty() {
            ul.files aria-label="Attachments" {
                @for file in files {
                    li { a href=(file.url) download { bdi { (file.name) } " " span.quiet { (size(file.size)) } } }
                }
            }
        }
        div.card {
            nav.views aria-label="Views of this mail" {
                @if content.html.is_some() { (tab(View::Best, "", "HTML")) }
                (tab(View::Text, "/text", "Plain text"))
                (tab(View::Source, "/source", "Source"))
            }
            @match (view, &content.text) {
                (View::Best, _) => { iframe title="The mail" src={ (summary.url) "/html" } sandbox=(SANDBOX) {} }
                (View::Text, Some(text)) => { pre.text dir="auto" { (linked(text)) } }
                (View::Text, None) => { p.text.quiet { "This mail has no plain text." } }
                (View::Source, _) => { pre.source { (String::from_utf8_lossy(&mail.raw)) } }
            }
        }
        details {
            summary { "All headers" }
            dl.headers { @for (name, value) in &content.headers { dt { (name) } dd { (value) } } }
        }
        p {
            a href={ (summary.url) "/raw" } download { "Download for a mail program (.eml, " (size(summary.size)) ")" }
        }
    };
    page(site, subject(summary), &main)
}

/// The page for an unknown path or mail.
pub(crate) fn not_found(site: &Site) -> Markup {
    let main = html! {
        h1 { "No such mail" }
        p { "The mailbox keeps only its newest mails, and each demo has a mailbox of its own." }
        p { a.button href="/" { "Open the inbox" } }
    };
    page(site, "No such mail", &main)
}

fn page(site: &Site, title: &str, main: &Markup) -> Markup {
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) " · Rotunda mailbox" }
                link rel="icon" href="/icon.svg";
                link rel="stylesheet" href="/page.css";
                script type="module" src="/page.js" {}
            }
            body {
                header {
                    a.brand href="/" { img src="/icon.svg" alt="" width="28" height="28"; "Rotunda mailbox" }
                    @if let Some(shop) = &site.shop { a href=(shop) target="_blank" { "Shop" } }
                }
                main { (main) }
                footer { "This mailbox receives the mail for every address, and passes none on." }
            }
        }
    }
}

fn subject(mail: &Summary) -> &str {
    match mail.subject.trim() {
        "" => "(no subject)",
        subject => subject,
    }
}

/// The time of arrival in UTC. `page.js` replaces it with the reader's time.
fn time(mail: &Summary) -> Markup {
    let minute = mail.received_at.get(..16).unwrap_or_default().replace('T', " ");
    html! { time datetime=(mail.received_at) { (minute) " UTC" } }
}

fn size(bytes: usize) -> String {
    match bytes {
        0..1000 => format!("{bytes} bytes"),
        _ => format!("{} kB", (bytes + 500) / 1000),
    }
}

/// Plain text with its web addresses as links, as a mail program shows it.
fn linked(text: &str) -> Markup {
    html! {
        @for word in text.split_inclusive(char::is_whitespace) {
            @if word.starts_with("https://") || word.starts_with("http://") {
                @let (url, rest) = word.split_at(word.trim_end().trim_end_matches(['.', ',']).len());
                a href=(url) target="_blank" { (url) } (rest)
            } @else {
                (word)
            }
        }
    }
}
