package io.granary.node.commands;

import static io.granary.slots.command.AclCategory.DANGEROUS;
import static io.granary.slots.command.AclCategory.KEYSPACE;
import static io.granary.slots.command.CommandFlag.ASKING;
import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.OW;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.modules.DataTypes;
import io.granary.node.config.CodecSettings;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.snapshot.ValueIntake;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbValue;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.GatedArena;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;

/**
 * DUMP and RESTORE: the value of a key as bytes that another server can load. They are in this package because only the
 * persistence module knows this format, and the commands on slots do not depend on that module.
 */
public final class DumpCommands {

    private static final String SYNOPSIS =
            "key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]";
    private static final String COMPLEXITY = "O(N*M), N objects in the value of average size M; O(1) for a small string.";
    private static final int KEY = 1;
    private static final int TTL = 2;
    private static final int PAYLOAD = 3;
    private static final long NO_EXPIRY = -1;

    /** The newest payload version that Redis 7.0 can load. Redis 7.0 is the oldest version that can be a replica of this node. */
    private static final int REPLICAS_READ = 10;

    /** Answers DUMP from another thread if the value takes long to encode. */
    @FunctionalInterface
    public interface Deferral {

        /** Returns whether it has blocked the client, and will answer it. The slot is locked. */
        boolean defers(SlotCall call, long record, boolean pack);
    }

    private final CodecSettings compression;
    private final Deferral deferral;

    /** @param compression whether DUMP compresses long strings */
    public DumpCommands(CodecSettings compression) {
        this(compression, (_, _, _) -> false);
    }

    public DumpCommands(CodecSettings compression, Deferral deferral) {
        this.compression = compression;
        this.deferral = deferral;
    }

    public List<Command<SlotCall>> table() {
        return Command.family(Group.GENERIC,
                Command.of("DUMP", "key", this::dump)
                        .doc("2.6.0", COMPLEXITY, "Returns a serialized representation of the value stored at a key.")
                        .flags(READONLY)
                        .keys(RO, ACCESS)
                        .tips("nondeterministic_output"),
                Command.of("RESTORE", SYNOPSIS, this::restore)
                        .doc("2.6.0", COMPLEXITY, "Creates a key from the serialized representation of a value.")
                        .flags(WRITE, DENYOOM)
                        .keys(OW, UPDATE)
                        .categories(KEYSPACE, DANGEROUS)
                        .history("3.0.0", "Added the `REPLACE` modifier.")
                        .history("5.0.0", "Added the `ABSTTL` modifier.")
                        .history("5.0.0", "Added the `IDLETIME` and `FREQ` options."),
                Command.of("RESTORE-ASKING", SYNOPSIS, this::restoreMoved)
                        .group(Group.SERVER)
                        .doc("3.0.0", COMPLEXITY, "An internal command for migrating keys in a cluster.")
                        .flags(WRITE, DENYOOM, ASKING)
                        .keys(OW, UPDATE)
                        .categories(KEYSPACE, DANGEROUS)
                        .history("3.0.0", "Added the `REPLACE` modifier.")
                        .history("5.0.0", "Added the `ABSTTL` modifier.")
                        .history("5.0.0", "Added the `IDLETIME` and `FREQ` options.")
                        .system());
    }

    private void dump(SlotCall call) {
        long record = call.lookupRead(KEY);
        if (record == SlotStore.NONE) {
            call.reply().nullBulk();
            return;
        }
        if (deferral.defers(call, record, compression.packsStrings())) {
            return;
        }
        if (ValueCheck.marksDamage(DataTypes.KINDS.of(call.store(), record), call.store(), record)) {
            throw ValueCheck.error(call.store(), record);
        }
        try (Arena arena = new GatedArena()) {
            MemorySegment payload = ValuePayload.of(call.store(), record, compression.packsStrings(), arena);
            call.reply().bulk(payload, 0, payload.byteSize());
        }
    }

    private void restoreMoved(SlotCall call) {
        if (call instanceof NodeCall node && node.isFenced()) {
            throw Errors.err("The source of this slot was replaced after this connection was made. Connect again");
        }
        restore(call);
    }

    /** Checks everything in the order of Redis before it changes an existing key. */
    private void restore(SlotCall call) {
        PayloadMemory memory = new PayloadMemory(call);
        if (RestoredPart.isIn(call.request())) {
            try (RdbValue part = value(call, memory)) {
                memory.requireHeadroom(KEY, part.bytes().length(), 0);
                RestoredPart.append(call, part);
            }
            call.reply().ok();
            return;
        }
        RestoreOptions options = RestoreOptions.of(call, PAYLOAD + 1);
        // With REPLACE, an old key is deleted whether it has expired or not.
        long previous = options.replace() ? call.find(call.store(), KEY) : call.lookupWrite(KEY);
        if (previous != SlotStore.NONE && !options.replace()) {
            throw Errors.BUSY_KEY;
        }
        long expiryMs = expiryMs(call, options);
        try (RdbValue value = value(call, memory)) {
            call.require(value.level());
            if (!value.isInParts()) {
                requireOfReplicas(call, value.type(), Encoding.ofKind(kind(call, value)));
            }
            if (expiryMs != NO_EXPIRY && expiryMs <= call.nowMs() && !call.settings().keepExpired()) {
                remove(call, previous);
            } else {
                put(call, previous, value, expiryMs, options, memory);
            }
        }
        call.reply().ok();
    }

    private static long expiryMs(SlotCall call, RestoreOptions options) {
        long ttl = call.integerArg(TTL);
        if (ttl < 0) {
            throw Errors.err("Invalid TTL value, must be >= 0");
        }
        if (ttl == 0) {
            return NO_EXPIRY;
        }
        long baseMs = options.absolute() ? 0 : call.nowMs();
        // In Redis this sum overflows to a time in the past, so Redis answers OK and stores nothing.
        if (ttl > Long.MAX_VALUE - baseMs) {
            throw Errors.invalidExpireTime("restore");
        }
        return ttl + baseMs;
    }

    private static RdbValue value(SlotCall call, PayloadMemory memory) {
        Request request = call.request();
        if (!DumpPayload.isIntact(request.bytes(), request.offset(PAYLOAD), request.length(PAYLOAD))) {
            throw Errors.err("DUMP payload version or checksum are wrong");
        }
        try {
            return memory.during(() -> DumpPayload.read(request.bytes(), request.offset(PAYLOAD), request.length(PAYLOAD),
                    call.settings().stringBytesMax(), memory::beforeUnpacking));
        } catch (RdbException e) {
            throw badFormat(e);
        }
    }

    /** The error of Redis. If Redis would have accepted the value, the text also names the type that is missing here. */
    private static CommandException badFormat(RdbException refusal) {
        return Errors.err(refusal.isOfMissingType() ? "Bad data format: " + refusal.reason() : "Bad data format");
    }

    /** Type and encoding of a small value. The form does not tell everything, for example not whether a member of a sorted set expires. */
    private static int kind(SlotCall call, RdbValue value) {
        return DataTypes.KINDS.kindOf(
                value.type(), value.form(), value.bytes().segment(), 0, value.bytes().length(), call.settings().limits());
    }

    private static void requireOfReplicas(SlotCall call, ValueType type, Encoding encoding) {
        call.require(DataTypes.KINDS.of(type).since(encoding));
    }

    static void remove(SlotCall call, long previous) {
        if (previous != SlotStore.NONE) {
            call.store().remove(previous, call.hash(KEY));
            call.changed(KEY, "del");
            if (call.recording()) {
                call.rewriteAsDeletion(call.settings().lazyServerDelete());
            }
        }
    }

    private static void put(SlotCall call, long previous, RdbValue value, long expiryMs, RestoreOptions options, PayloadMemory memory) {
        int formerType = call.formerType(call.store(), previous);
        long replacedBytes = previous == SlotStore.NONE ? 0 : call.store().plainMemoryUsage(previous);
        long record = value.isInParts() ? putParts(call, value, expiryMs, replacedBytes, memory)
                : putWhole(call, value, expiryMs, replacedBytes, memory);
        record = DataTypes.KINDS.of(value.type()).applyLimits(call.store(), record, call.hash(KEY), call.settings().limits());
        if (previous != SlotStore.NONE) {
            call.store().announce(record);
        }
        call.store().accessClock(record, options.clock(call, record));
        call.changed(KEY, "restore");
        call.replaced(call.store(), formerType, record);
        if (call.recording()) {
            if (isTooNewForReplicas(call.request())) {
                ValueEffects.of(call.rewrite(ValueEffects.argc(call.store(), record)), call.store(), record);
            } else if (expiryMs != NO_EXPIRY && !options.absolute()) {
                recordAbsolute(call, expiryMs);
            }
        }
    }

    private static boolean isTooNewForReplicas(Request request) {
        return DumpPayload.version(request.bytes(), request.offset(PAYLOAD), request.length(PAYLOAD)) > REPLICAS_READ;
    }

    /** If the replicas do not get the payload, the unpacked value is copied into the effects and into the replication log. */
    private static int replicatedCopies(SlotCall call) {
        return call.recording() && isTooNewForReplicas(call.request()) ? 2 : 0;
    }

    private static long putWhole(SlotCall call, RdbValue value, long expiryMs, long replacedBytes, PayloadMemory memory) {
        Request request = call.request();
        long length = value.bytes().length();
        memory.requireHeadroom(KEY, length <= replacedBytes ? 0 : ValueIntake.storedBytes(value) - replacedBytes, 0);
        memory.requireCopies(1 + replicatedCopies(call), length);
        return memory.during(() -> DataTypes.KINDS.put(
                call.store(), request.bytes(), request.offset(KEY), request.length(KEY), call.hash(KEY),
                value.bytes().segment(), 0, length, kind(call, value), expiryMs));
    }

    /** Builds a large value in a separate store, because its payload may turn out to be damaged in the middle. */
    private static long putParts(SlotCall call, RdbValue value, long expiryMs, long replacedBytes, PayloadMemory memory) {
        SlotStore workbench = call.workbench();
        long emptyBytes = workbench.bytes();
        Request request = call.request();
        try {
            long made = memory.during(() -> ValueIntake.insert(
                    workbench, request.bytes(), request.offset(KEY), request.length(KEY), call.hash(KEY),
                    value, call.settings().limits(), NO_EXPIRY,
                    bytes -> memory.requireHeadroom(KEY, bytes - replacedBytes, workbench.bytes() - emptyBytes)));
            memory.requireCopies(replicatedCopies(call), workbench.plainMemoryUsage(made));
            requireOfReplicas(call, value.type(), Encoding.of(workbench.encoding(made)));
            return call.move(workbench, made, call.store(), KEY, expiryMs);
        } catch (RdbException damaged) {
            throw badFormat(damaged);
        } catch (IOException _) {
            throw Errors.OUT_OF_MEMORY;
        } finally {
            long made = call.find(workbench, KEY);
            if (made != SlotStore.NONE) {
                workbench.remove(made, call.hash(KEY));
            }
        }
    }

    private static void recordAbsolute(SlotCall call, long expiryMs) {
        Request request = call.request();
        Effects effects = call.rewrite(request.count() + 1).arg(request, 0).arg(request, KEY).arg(expiryMs);
        for (int i = PAYLOAD; i < request.count(); i++) {
            effects.arg(request, i);
        }
        effects.arg("ABSTTL");
    }
}
