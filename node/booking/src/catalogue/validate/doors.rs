//! Validates the doors of a product.

use super::fields::Report;
use super::texts::texts;
use crate::catalogue::bounds::MAX_DOORS;
use crate::catalogue::{Door, DoorDescription, DoorValidity};

pub(super) fn doors(at: &str, doors: &[DoorDescription], language: &str, report: &mut Report) -> Vec<Door> {
    report.ids(at, doors.iter().map(|door| door.id.as_str()), "door");
    report.each(at, doors, (MAX_DOORS, "doors"), |at, door, report| {
        if let Some(name) = &door.name {
            report.name(format!("{at}/name"), name);
        }
        let valid = door.valid.as_ref();
        let valid = report.choice(format!("{at}/valid"), valid, DoorValidity::ALL, DoorValidity::as_str);
        Door {
            slug: door.id.clone(),
            name: door.name.as_ref().unwrap_or(&door.id).clone(),
            texts: texts(at, None, &door.translations, language, report),
            valid: valid.unwrap_or(DoorValidity::Slot),
        }
    })
}
