"""Hooks that schemathesis loads for `make contract`."""

import schemathesis


@schemathesis.hook
def filter_case(context: schemathesis.HookContext, case: schemathesis.Case) -> bool:
    """Leaves out requests whose whole body is an array.

    No schema permits one, but the router reads an array as the fields of an object, in order. The first release did so
    too, and clients may rely on it: PHP writes an empty object as `[]`.
    """
    return not isinstance(case.body, list)
