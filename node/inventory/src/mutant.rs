//! `mutant!(Name)` tells whether a deliberately seeded bug is active. The simulator activates such bugs to check that
//! its tests find them. Only the simulator's build has the feature `mutants`; without it, the macro is `false` and the
//! compiler removes the bug.

#[cfg(feature = "mutants")]
pub(crate) use rotunda_mutant::mutant;

#[cfg(not(feature = "mutants"))]
macro_rules! mutant {
    ($name:ident) => {
        false
    };
}

#[cfg(not(feature = "mutants"))]
pub(crate) use mutant;
