//! Runs the same function on many items, on all cores of the machine.

use std::num::NonZero;
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

/// Number of cores.
pub(crate) fn count() -> usize {
    thread::available_parallelism().map_or(1, NonZero::get)
}

/// The results of `work` for each item, in the order of the items. Each free thread takes the next item.
pub(crate) fn map<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let next = AtomicUsize::new(0);
    let run = || {
        let mut done = Vec::new();
        loop {
            let number = next.fetch_add(1, Ordering::Relaxed);
            let Some(item) = items.get(number) else { return done };
            done.push((number, work(item)));
        }
    };
    let mut done: Vec<(usize, R)> = thread::scope(|scope| {
        let threads: Vec<_> = (1..count().min(items.len())).map(|_| scope.spawn(run)).collect();
        let mut done = run();
        for thread in threads {
            done.extend(thread.join().unwrap_or_else(|panic| resume_unwind(panic)));
        }
        done
    });
    done.sort_unstable_by_key(|(number, _)| *number);
    done.into_iter().map(|(_, result)| result).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn results_keep_the_order_of_the_items() {
        let numbers: Vec<u64> = (0..1_000).collect();
        let squares = super::map(&numbers, |number| number * number);
        assert!(
            squares
                .iter()
                .zip(&numbers)
                .all(|(square, number)| *square == number * number)
        );
        assert_eq!(squares.len(), 1_000);
        assert!(super::map(&Vec::<u64>::new(), |number| *number).is_empty());
    }

    #[test]
    #[should_panic(expected = "the 17th")]
    fn a_panic_propagates() {
        super::map(&[1, 5, 17, 2], |number| assert_ne!(*number, 17, "the 17th"));
    }
}
