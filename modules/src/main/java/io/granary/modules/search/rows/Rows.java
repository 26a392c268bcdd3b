package io.granary.modules.search.rows;

import org.jspecify.annotations.Nullable;

/** The rows after a step. */
@FunctionalInterface
interface Rows {

    /** The next row. Null after the last one, and also if the request has to pause: see {@link Run#isPaused}. */
    @Nullable Row next();
}
