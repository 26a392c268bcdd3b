package io.granary.lua.interpreter;

import io.granary.lua.VariableName;

/** An operation that may fail or call a function. The frame records the running operation, so that errors contain its position. */
interface Site {

    int line();

    /** The name by which this operation calls a function, or null. */
    default VariableName called() {
        return null;
    }
}
