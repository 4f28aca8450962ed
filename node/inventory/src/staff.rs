//! Queries for the pages of counter and manager. They only read the rows of other features. [`rotunda_booking::staff`]
//! has the types.

mod read;
#[cfg(test)]
mod script;

pub(crate) use self::read::answer;
