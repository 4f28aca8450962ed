//! `mutant!(Name)`: whether the seeded bug of this name is active, which the simulator's tests must find. Without the
//! feature `mutants`, which only the simulator's build has, it is `false`, and the compiler removes the code that
//! depends on it.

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
