package io.granary.tools.dashboard;

import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Contact;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/** What the dashboard knows of one node: its last two answers, and why it does not answer. */
final class NodeWatch {

    /** A node that answers later than this counts as silent, although its answer may still come. */
    private static final long PATIENCE_NS = 1_800_000_000L;
    private static final double NS_PER_SECOND = 1e9;

    private final String id;
    private final Address address;
    private final Access access;
    private final NodeProbe probe;
    private final AtomicBoolean busy = new AtomicBoolean();
    private volatile State state;
    private volatile boolean closed;

    /** The last answers, those before them, and the result of the last attempt. */
    private record State(Sample last, Sample before, Contact contact, long askedSinceNs) {}

    NodeWatch(String id, Address address, Access access, long nowNs) {
        this.id = id;
        this.address = address;
        this.access = access;
        this.probe = new NodeProbe(address, access);
        this.state = new State(Sample.NONE, Sample.NONE, new Contact.Answered(), nowNs);
    }

    Address address() {
        return address;
    }

    /** Asks the node, unless it still owes an answer. Calls {@code done} when the attempt has ended. */
    void ask(Set<Question> questions, Executor threads, Runnable done) {
        if (!busy.compareAndSet(false, true)) {
            done.run();
            return;
        }
        state = new State(state.last, state.before, state.contact, System.nanoTime());
        threads.execute(() -> {
            try {
                Sample next = state.last.with(probe.ask(questions), System.nanoTime()).at(address, id);
                state = new State(next, state.last, contact(next), Long.MAX_VALUE);
            } catch (IOException | RuntimeException e) {
                Contact contact = Contact.after(e, access);
                // a node that refuses INFO to every user has nothing to show
                state = new State(state.last, state.before,
                        contact instanceof Contact.Refused ? new Contact.Down(contact.reason()) : contact, Long.MAX_VALUE);
            } finally {
                busy.set(false);
                if (closed) {
                    close();
                }
                done.run();
            }
        });
    }

    /** A node that has lost its files comes back as another one. */
    private Contact contact(Sample answer) {
        return answer.id().isEmpty() || answer.id().equals(id) ? new Contact.Answered()
                : new Contact.Down("another node, " + answer.id() + ", has its address");
    }

    /** Whether the node has answered, or has failed to. Both takes a moment after a node has joined. */
    boolean isKnown(long nowNs) {
        return last() != Sample.NONE || !answers(nowNs);
    }

    /** The last answers of the node; {@link Sample#NONE} if it has never answered. */
    Sample last() {
        return state.last;
    }

    Sample before() {
        return state.before;
    }

    boolean answers(long nowNs) {
        return contact(nowNs) instanceof Contact.Answered;
    }

    Contact contact(long nowNs) {
        State now = state;
        long waitingNs = nowNs - now.askedSinceNs;
        if (now.askedSinceNs != Long.MAX_VALUE && waitingNs > PATIENCE_NS) {
            return new Contact.Down("no answer for " + Math.round(waitingNs / NS_PER_SECOND) + " s", true);
        }
        return now.contact;
    }

    /** Ends the connection, as soon as no thread uses it. */
    void close() {
        closed = true;
        if (busy.compareAndSet(false, true)) {
            probe.close();
        }
    }
}
