package io.granary.node.standalone;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;

/**
 * Lets a limited number of clients connect to the owner of the standalone server at the same time. Thousands of clients do so at once when
 * the owner changes. Then the queue of its listening socket would overflow, and the system would repeat the lost packets only after
 * seconds. Only the event loop of the server uses this class.
 */
final class DialTurns {

    /** The queue has 511 places by default, and several nodes share it. */
    private static final int AT_ONCE = 64;

    private final Set<Join> waiting = new LinkedHashSet<>();
    private final Queue<Waiter> waiters = new ArrayDeque<>();
    private int dialling;
    private long ended;

    private record Waiter(long ended, Runnable task) {}

    /** Whether a client may connect now. If not, it is asked to connect later. If it may, the caller has to call {@link #end}. */
    boolean begin(Join join) {
        if (dialling >= AT_ONCE) {
            waiting.add(join);
            return false;
        }
        dialling++;
        waiting.remove(join);
        return true;
    }

    /** A client is connected, or has failed to connect. */
    void end() {
        dialling--;
        ended++;
        while (!waiters.isEmpty() && waiters.element().ended() <= ended) {
            waiters.remove().task().run();
        }
        List<Join> next = new ArrayList<>();
        for (Join join : waiting) {
            if (dialling + next.size() < AT_ONCE) {
                next.add(join);
            } else {
                break;
            }
        }
        waiting.removeAll(next);
        next.forEach(Join::connect);
    }

    /** Runs a task when as many clients have connected, or failed to, as are connecting now. */
    void afterCurrent(Runnable task) {
        if (dialling == 0) {
            task.run();
        } else {
            waiters.add(new Waiter(ended + dialling, task));
        }
    }

    /** A client has gone. */
    void forget(Join join) {
        waiting.remove(join);
    }
}
