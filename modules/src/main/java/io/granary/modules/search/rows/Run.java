package io.granary.modules.search.rows;

import io.granary.slots.command.RowMemory;
import java.util.random.RandomGenerator;

/** What the steps of one request share while they run. */
final class Run {

    /** After this number of documents, other clients are served. */
    private static final int DOCUMENTS_OF_A_STEP = 500;

    final RowMemory memory;

    /** That of the thread which runs the present step. */
    RandomGenerator random;

    /** The number of documents that were read, or of groups that were made, without those that FILTER has dropped. */
    long count;

    /** See {@link ReplyForm#countsAll}. */
    boolean countsAll;

    private int documentsLeft;
    private boolean paused;
    private boolean ended;

    Run(RowMemory memory, RandomGenerator random) {
        this.memory = memory;
        this.random = random;
    }

    /** Continues after a pause. The steps return no row when it is time to pause again. */
    void proceed(RandomGenerator ofThread) {
        random = ofThread;
        documentsLeft = DOCUMENTS_OF_A_STEP;
        paused = false;
    }

    /** Whether there is no row because other clients are to be served, not because there are no more rows. */
    boolean isPaused() {
        return paused;
    }

    /** Reads no further documents, because the time is over. The steps finish with those that they have. */
    void endReading() {
        ended = true;
    }

    /** Takes a row out of the count. An earlier part of a cursor may have counted it. */
    void dropRow() {
        count = Math.max(0, count - 1);
    }

    /** Asks for permission to read one more document. */
    boolean mayRead() {
        paused = !ended && documentsLeft-- <= 0;
        return !paused && !ended;
    }
}
