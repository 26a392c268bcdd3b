package io.granary.slots.hyperloglog;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.MAY_REPLICATE;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeyVisitor;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import java.util.ArrayList;
import java.util.List;

/** PFADD, PFCOUNT and PFMERGE. */
public final class HyperLogLogCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.HYPERLOGLOG,
        Command.of("PFADD", "key [element:string [element:string ...]]", HyperLogLogCommands::pfadd)
                .doc("2.8.9", "O(1) to add every element.", "Adds elements to a HyperLogLog, which is created if need be.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, INSERT),
        Command.of("PFCOUNT", "key [key ...]", HyperLogLogCommands::pfcount)
                .doc("2.8.9", "O(1) for one key, O(N) for N keys.",
                        "Estimates how many different elements were added to one or more HyperLogLogs.")
                .flags(READONLY, MAY_REPLICATE)
                .keys(RW, ACCESS)
                .keyNotes("RW because it may change the internal representation of the key, and propagate to replicas"),
        Command.of("PFMERGE", "destkey [sourcekey [sourcekey ...]]", HyperLogLogCommands::pfmerge)
                .doc("2.8.9", "O(N) to merge N HyperLogLogs, but with high constant times.",
                        "Merges HyperLogLogs into the first one.")
                .flags(WRITE, DENYOOM)
                .keys(RW, ACCESS, INSERT)
                .keys(RO, ACCESS)
                .keyFinder(HyperLogLogCommands::keyOfPfmerge));

    private HyperLogLogCommands() {}

    /** Finds the key of PFMERGE without sources. In this case, the second key specification finds no keys. */
    private static int keyOfPfmerge(Request request, KeyVisitor visitor) {
        visitor.visit(1, KeyFlag.bits(RW, ACCESS, INSERT));
        return 1;
    }

    private static void pfadd(SlotCall call) {
        StoredHyperLogLog stored = new StoredHyperLogLog(call, 1);
        int changes = stored.isNew() ? 1 : 0;
        Request request = call.request();
        for (int i = 2; i < call.argc(); i++) {
            long hash = ElementHash.of(request.bytes(), request.offset(i), request.length(i));
            if (stored.raise(ElementHash.register(hash), ElementHash.value(hash))) {
                changes++;
            }
        }
        if (changes > 0) {
            stored.store();
            call.changed(1, "pfadd", changes);
        }
        call.reply().integer(changes > 0 ? 1 : 0);
    }

    private static void pfcount(SlotCall call) {
        if (call.argc() > 2) {
            byte[] registers = new byte[Registers.COUNT];
            mergeSparse(call, registers).dense().forEach(log -> log.mergeInto(registers));
            call.reply().integer(Registers.cardinality(registers));
            return;
        }
        long record = call.lookupRead(1);
        if (record == SlotStore.NONE) {
            call.reply().integer(0);
            return;
        }
        HyperLogLog log = StoredHyperLogLog.view(call, record);
        if (call.store().encoding(record) != Encoding.RAW.code) {
            // as in Redis, which stores the cardinality in the string and so needs a string that can be changed
            call.store().encoding(record, Encoding.RAW.code);
        }
        long cardinality = log.knownCardinality();
        if (cardinality < 0) {
            cardinality = log.cardinality();
            keepCardinality(call, record, log, cardinality);
        }
        call.reply().integer(cardinality);
    }

    /**
     * Stores the cardinality in the value. The change is replicated, so that replicas have the same bytes. When a client of a
     * replica asks for the cardinality, the replica does not store it.
     */
    private static void keepCardinality(SlotCall call, long record, HyperLogLog log, long cardinality) {
        if (call.settings().expiredKeys() != ExpiredKeys.HIDDEN) {
            call.store().keep(record);
            log.knownCardinality(cardinality);
            call.changed(1, null);
        }
    }

    /** The keys of a command: those in the dense form, and whether there are others. */
    private record Sources(List<HyperLogLog> dense, boolean anySparse) {}

    /** Checks all keys, and raises each register to the largest value among the sparse ones. */
    private static Sources mergeSparse(SlotCall call, byte[] registers) {
        List<HyperLogLog> dense = new ArrayList<>();
        boolean anySparse = false;
        for (int i = 1; i < call.argc(); i++) {
            long record = call.lookupRead(i);
            if (record != SlotStore.NONE) {
                HyperLogLog log = StoredHyperLogLog.view(call, record);
                if (log.isDense()) {
                    dense.add(log);
                } else {
                    log.mergeInto(registers);
                    anySparse = true;
                }
            }
        }
        return new Sources(dense, anySparse);
    }

    private static void pfmerge(SlotCall call) {
        byte[] registers = new byte[Registers.COUNT];
        Sources sources = mergeSparse(call, registers);
        StoredHyperLogLog target = new StoredHyperLogLog(call, 1);
        if (sources.anySparse()) {
            sources.dense().forEach(log -> log.mergeInto(registers));
            target.raiseAll(registers, !sources.dense().isEmpty());
        } else {
            sources.dense().forEach(target::raiseTo);
        }
        target.store();
        call.changed(1, "pfadd");
        call.reply().ok();
    }
}
