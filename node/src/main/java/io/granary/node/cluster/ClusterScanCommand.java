package io.granary.node.cluster;

import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.TOUCHES_ARBITRARY_KEYS;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.routing.Route;
import io.granary.slots.Slot;
import io.granary.slots.SlotTags;
import io.granary.slots.command.AclCategory;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeySpec;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keys.SlotScan;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * CLUSTERSCAN: one cursor for the keys of all nodes. A scan returns every key that exists from its first call to its last, also while
 * slots move. It may return a key twice.
 *
 * <p>A position in the table of a slot has a meaning only on the node that has made it, because each node orders its keys by a secret
 * hash. So a cursor has a <i>mark</i>, a random text of the node. If a slot has a new owner, the mark is unknown there, and the scan of
 * the slot begins again.
 *
 * <p>If a slot moves key by key, its keys are on two nodes. The scan first visits the keys at the source. The next cursor has the
 * <i>end mark</i> of the source, which is its mark with another first letter. With this cursor, the source redirects the client to the
 * target (ASK). A key that has left the source before the scan could see it is at the target by then. The target puts its own position
 * into the number of the cursor, together with a check number that only this node knows.
 */
final class ClusterScanCommand {

    private static final String START = "0";
    private static final int MARK_LETTERS = 6;
    /** Marks consist of letters from {@code 0} to {@code O}. The first letter of an end mark is shifted by the size of that range. */
    private static final int LETTERS = 32;
    private static final int CHECK_BITS = 30;
    private static final long POSITION = 0xffff_ffffL;

    private final ClusterServices services;
    private final String mark;
    private final String endMark;
    private final long check;
    private @Nullable SlotTags tags;

    ClusterScanCommand(ClusterServices services, RandomGenerator random) {
        this.services = services;
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < MARK_LETTERS; i++) {
            text.append((char) ('0' + random.nextInt(LETTERS)));
        }
        mark = text.toString();
        endMark = (char) (mark.charAt(0) + LETTERS) + mark.substring(1);
        check = (1 + random.nextLong((1L << CHECK_BITS) - 1)) << Integer.SIZE;
    }

    List<Command<SlotCall>> table() {
        return Command.family(Group.CLUSTER,
                Command.of("CLUSTERSCAN", "cursor:string [MATCH pattern] [COUNT count] [TYPE type] [SLOT slot]",
                                services.inCluster(this::scan))
                        .reach(Reach.FILTERED)
                        .doc("Valkey 9.1.0", "O(N) where N is the number of elements returned.",
                                "Iterates over the keys in the cluster.")
                        .flags(READONLY, TOUCHES_ARBITRARY_KEYS)
                        .keySpec(KeySpec.range(1, 0, 1, KeyFlag.NOT_KEY))
                        .categories(AclCategory.KEYSPACE)
                        .tips("nondeterministic_output", "request_policy:special", "response_policy:special"));
    }

    /** Runs with the lock of the cursor's slot, as a command on a key. */
    private void scan(SlotCall call) {
        SlotScan scan = new SlotScan(call);
        String text = call.request().toText(1);
        ScanCursor cursor = text.equals(START) ? null : ScanCursor.of(text);
        long reply = call.reply().buffer().mark();
        String next = next(call, scan, cursor);
        call.reply().arrayBefore(reply, scan.replied());
        call.reply().bulkBefore(reply, next);
        call.reply().arrayBefore(reply, 2);
    }

    private String next(SlotCall call, SlotScan scan, @Nullable ScanCursor cursor) {
        int wanted = scan.slot();
        int ofPattern = scan.slotOfPattern();
        if (cursor != null && wanted >= 0 && cursor.slot() != wanted) {
            throw Errors.err("Cursor slot mismatch with SLOT argument");
        }
        if (wanted >= 0 && ofPattern >= 0 && wanted != ofPattern) {
            return START;
        }
        int only = Math.max(wanted, ofPattern);
        if (cursor == null) {
            return beginOf(Math.max(0, only));
        }
        if (only >= 0 && cursor.slot() != only) {
            return cursor.slot() < only ? beginOf(only) : START;
        }
        return visit((NodeCall) call, scan, cursor, only >= 0);
    }

    /** Visits the slot of the cursor, and the next ones if there is time. Returns the next cursor. */
    private String visit(NodeCall call, SlotScan scan, ScanCursor cursor, boolean single) {
        int slot = cursor.slot();
        ClusterView view = services.view();
        NodeView owner = view.owner(slot);
        NodeView target = view.migratingTo(slot);
        // The request was routed with an earlier view. A slot that has left since then must not count as empty.
        if (owner == null) {
            throw redirect(call, Route.Down.UNBOUND);
        }
        boolean importing = !view.isMine(slot) && view.importingFrom(slot) != null;
        if (importing ? !call.session().asking() : !view.isOfMyShard(slot)) {
            throw redirect(call, new Route.Moved(slot, owner));
        }
        if (target != null && cursor.mark().equals(endMark)) {
            throw redirect(call, new Route.Ask(slot, target));
        }
        boolean ownNumber = cursor.mark().equals(mark) || (cursor.number() & ~POSITION) == check;
        SlotStore store = call.store();
        long position = store.size() == 0 ? 0 : scan.visit(store, ownNumber ? cursor.number() & POSITION : 0);
        if (position != 0) {
            return importing ? text(cursor.mark(), slot, check | position) : text(mark, slot, position);
        }
        if (target != null) {
            return text(endMark, slot, 0);
        }
        int next = single ? Slot.COUNT : slot + 1;
        while (!importing && next < Slot.COUNT && !scan.isFull()) {
            position = visitNext(call, scan, next, owner);
            if (position != 0) {
                return position > 0 ? text(mark, next, position) : beginOf(next);
            }
            next++;
        }
        return next == Slot.COUNT ? START : beginOf(next);
    }

    /**
     * Visits the keys of a further slot. Returns the next position in it, 0 at its end, or -1 if the client has to ask for this slot: it
     * has another owner, it is moving, or its lock is not free. This thread holds a lock and must not wait for another one.
     */
    private long visitNext(SlotCall call, SlotScan scan, int slot, NodeView owner) {
        Keyspace keyspace = call.keyspace();
        SlotStore seen = keyspace.storeIfPresent(call.database(), slot);
        if (seen == null || seen.size() == 0) {
            // A slot loses its keys only after the view shows its new owner. So this order misses none.
            return isOf(keyspace, slot, owner) ? 0 : -1;
        }
        StripeLock lock = keyspace.lock(slot);
        if (!lock.tryLock()) {
            return -1;
        }
        try {
            return isOf(keyspace, slot, owner) ? scan.visit(keyspace.store(call.database(), slot), 0) : -1;
        } finally {
            lock.unlock();
        }
    }

    private boolean isOf(Keyspace keyspace, int slot, NodeView owner) {
        ClusterView view = services.view();
        NodeView now = view.owner(slot);
        return now != null && now.id().equals(owner.id()) && view.migratingTo(slot) == null && !keyspace.hidden().contains(slot);
    }

    private CommandException redirect(SlotCall call, Route route) {
        return new CommandException(route.error(services.endpoints().of(services.caller(call), services.secured(call))));
    }

    private String beginOf(int slot) {
        return text(ScanCursor.NO_MARK, slot, 0);
    }

    private String text(String ofNode, int slot, long number) {
        return ofNode + "-{" + tags().of(slot) + "}-" + number;
    }

    private synchronized SlotTags tags() {
        if (tags == null) {
            tags = new SlotTags();
        }
        return tags;
    }
}
