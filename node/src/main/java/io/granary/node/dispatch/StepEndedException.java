package io.granary.node.dispatch;

import org.jspecify.annotations.Nullable;

/** Ends a step of a long command that goes on later. An exception, so that other commands need no check. */
final class StepEndedException extends RuntimeException {

    private static final long serialVersionUID = 1;

    static final StepEndedException INSTANCE = new StepEndedException(null);

    /** A full GC that has to precede the next step. See {@link PostponedCollection}. */
    final transient @Nullable Runnable collection;

    StepEndedException(@Nullable Runnable collection) {
        super(null, null, false, false);
        this.collection = collection;
    }
}
