package io.granary.modules.search.rows;

import org.jspecify.annotations.Nullable;

/** The rows behind a step. */
@FunctionalInterface
interface Rows {

    /** The next row. Null behind the last one, and also if the request has to pause: see {@link Run#isPaused}. */
    @Nullable Row next();
}
