package io.granary.node.scripting;

import io.granary.node.client.ClientSession;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.ScriptExecution;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.LockingPermit;
import io.granary.slots.keyspace.StripeLock;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The locks that a script takes beside the lock of its declared keys. It keeps them until it ends, so it is atomic.
 *
 * <p>BACKGROUND. Two scripts that have written, and that each need the other's slot, can neither go on nor go back. So they must not both
 * begin.
 *
 * <p>BEHAVIOR. A script that may leave its slot ({@link ScriptReach}) begins only with the {@link LockingPermit}. Such scripts run one
 * after the other, and beside all other scripts and commands. A client that waits for the permit holds no lock and does not delay its event
 * loop.
 */
final class ScriptLocks {

    private final Keyspace keyspace;
    private final LockingPermit permit;
    private final Deque<StripeLock> taken = new ArrayDeque<>();
    private boolean tookPermit;

    ScriptLocks(Keyspace keyspace) {
        this.keyspace = keyspace;
        permit = keyspace.permit();
    }

    /** Takes the permit, or ends the call so that it runs again later. A transaction has taken it before its first command. */
    void requirePermit(NodeCall call) {
        if (call.inTransaction() || call.caller().trusted()) {
            return;
        }
        tookPermit = permit.tryTake();
        if (!tookPermit && call.caller() instanceof ClientSession client) {
            client.suspension().await(permit.lock());
            call.beginAgain();
        }
    }

    /** Takes the lock of a server without cluster mode. */
    void lockServer(int homeSlot) {
        StripeLock lock = keyspace.lock(homeSlot);
        if (!lock.heldByCurrentThread()) {
            lock.lock();
            taken.push(lock);
        }
    }

    /**
     * Takes the lock of a slot.
     *
     * @param mustFinish whether the script or its transaction may have written. Then it waits even for a busy script; otherwise it gets
     *     BUSY
     */
    void lock(int slot, boolean mustFinish, ScriptWatch watch) {
        StripeLock lock = keyspace.lock(slot);
        if (!lock.heldByCurrentThread()) {
            if (!lock.tryLock()) {
                await(slot & (keyspace.stripes() - 1), mustFinish, watch);
            }
            taken.push(lock);
        }
    }

    /** As {@link #lock}, for all slots. */
    void lockAll(boolean mustFinish, ScriptWatch watch) {
        for (int stripe = 0; stripe < keyspace.stripes(); stripe++) {
            lock(stripe, mustFinish, watch);
        }
    }

    private void await(int stripe, boolean mustFinish, ScriptWatch watch) {
        StripeLock lock = keyspace.stripe(stripe);
        boolean permitted = permit.lock().heldByCurrentThread();
        if (permitted) {
            permit.beginWait(stripe);
        }
        try {
            while (!lock.lockSoon()) {
                if (!lock.isHeldLong()) {
                    watch.run();
                } else if (permitted && mustFinish) {
                    watch.awaitBusyScript();
                } else {
                    lock.awaitEndOfHold();
                }
            }
        } finally {
            if (permitted) {
                permit.endWait();
            }
        }
    }

    /**
     * Serves the clients that wait for keys of the locked slots. A transaction gets the locks instead, because EXEC appends the changes.
     */
    void finish(NodeCall script, ScriptExecution execution) {
        if (script.inTransaction()) {
            taken.forEach(script.caller().transaction()::keepLocked);
            taken.clear();
        } else {
            taken.forEach(execution::serveWaiting);
        }
    }

    void release() {
        while (!taken.isEmpty()) {
            taken.pop().unlock();
        }
        if (tookPermit) {
            tookPermit = false;
            permit.lock().unlock();
        }
    }
}
