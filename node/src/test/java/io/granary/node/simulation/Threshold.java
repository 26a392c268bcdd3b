package io.granary.node.simulation;

import io.granary.slots.keyspace.CutString;
import java.lang.classfile.Attributes;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.util.List;
import java.util.stream.Stream;

/**
 * The sizes and times at which replication, snapshots, files and moves take another path, and which no directive lowers. The few keys and
 * seconds of a play would never reach most of them. So the simulator rewrites each use, lowers the limit if the play wishes, and notes
 * whether the play has crossed it. The comment of each constant describes the path above the limit.
 */
public enum Threshold {

    /** A replica stops reading the snapshot from its socket. */
    PIPE_FULL("node/network/BytePipe.write", "BYTES_MAX", 256),
    /** A snapshot waits for its replicas. */
    SNAPSHOT_WINDOW("node/replication/replicas/StreamedSync.awaitRoom", "WINDOW_BYTES", 256),
    /** A primary sends a file in chunks. */
    SNAPSHOT_FILE_PART("node/replication/replicas/SnapshotFile.read", "PART_BYTES", 512, Use.MINIMUM),
    /** A file is fsynced incrementally. */
    SNAPSHOT_FILE_SYNC("node/replication/replicas/FiledSync.chunk", "SYNC_BYTES", 512),
    /** A file is fsynced incrementally. */
    RECEIVED_FILE_SYNC("node/snapshot/ReceivedFile.fill", "SYNC_BYTES", 512),
    /** Changes buffered during a load are applied in batches. */
    EARLY_STREAM_SLICE("node/replication/PrimaryLink.beginStream", "EARLY_SLICE_BYTES", 16, Use.MINIMUM),
    /** The log is sent in rounds. */
    LOG_ROUND("node/replication/replicas/LogSender.send", "ROUND_BYTES", 64),
    /** A replica sends an unsolicited acknowledgement. */
    UNASKED_ACKNOWLEDGEMENT("node/replication/PrimaryStream.apply", "PROGRESS_BYTES", 1024),
    /** A replica falls back to applying the stream on one thread. */
    PARALLEL_CHUNK("node/replay/ParallelStream.apply", "CHUNK_BYTES_MAX", 512),
    /** A replica closes its link. */
    SILENT_PRIMARY("node/replication/PrimaryLink.tick", "getAsLong"),
    /** A replica forgets earlier link failures. */
    STEADY_LINK("node/replication/ReplicationClient.endLink", "STABLE_MS", 2000),
    /** An unresponsive replica counts as missing. */
    SILENT_REPLICA("node/replication/replicas/WriteQuorumGate.shortfall", "SILENT_SECONDS"),
    /** A stalled replica counts as missing. */
    STUCK_QUORUM("node/replication/replicas/WriteQuorumGate.shortfall", "STUCK_NANOS"),
    /** A primary requests acknowledgements again. */
    REPEATED_QUESTION("node/replication/replicas/AckBatcher.waitsForPace", "TIMEOUT_NANOS"),

    /** The log, snapshot copies and migration changes spill to disk. */
    SPOOLING("node/spool/Spool.isTooLarge", "movableBytesMax", 1),
    /** Spilled data is written and read in batches. */
    SPOOL_BATCH("node/spool/Spool.stage", "batchBytes", 16_384),
    /** Spilled data is written and read in batches. */
    SPOOL_FETCH("node/spool/Spool.fetch", "smallBytes", 1),
    /** A new spill file is started. */
    SPOOL_FILE("node/spool/Spool.lastFile", "FILE_BYTES", 1),

    /** A snapshot is read and written incrementally. */
    SNAPSHOT_STEP("node/snapshot/RdbStream.step", "STEP_BYTES", 1, Use.SIZE),
    /** A snapshot is read and written incrementally. */
    SNAPSHOT_CHUNK("node/snapshot/SinkChannel.write", "CHUNK_BYTES", 512, Use.MINIMUM),
    /** A record's copy gets a dedicated block. */
    COPY_IN_OWN_BLOCK("node/snapshot/RecordCopies.visit", "32768", 64),
    /** A snapshot reads a string in place. */
    STRING_IN_PIECES("slots/keyspace/SnapshotWalk.isLongString", "wholeStringBytesMax", CutString.PIECE_BYTES),
    /** The RDB reader thread inserts the key itself. */
    KEY_WITHOUT_BATCH("node/snapshot/KeyBatch.fits", "RECORD_BYTES_MAX", 64),
    /** A collection is loaded in parts. */
    VALUE_IN_PARTS("persistence/rdb/RdbValue.readPart", "PART_BYTES", 9000),
    /** A loaded value's buffer is released as the value is stored. */
    VALUE_WITHOUT_COPY("node/snapshot/ValueIntake.isLong", "COPIED_BYTES_MAX", 65_536),

    /** A file is fsynced incrementally. */
    FILE_SYNC("persistence/disk/Replacement.write", "syncBytes", 4096),
    /** A failed save is retried. */
    SAVE_RETRY("node/snapshot/Saves.waitsAfterFailure", "RETRY_MS", 500),
    /** One AOF write has several checksums. */
    INCREMENT_BATCH("persistence/aof/IncrementWriter.log", "BATCH_BYTES", 128),
    /** The AOF is written, loaded and scanned in chunks. */
    INCREMENT_WRITE("persistence/aof/IncrementWriter.gather", "remaining", 1024),
    /** The AOF is written, loaded and scanned in chunks. */
    INCREMENT_READ("persistence/aof/IncrementReader.<init>", "INITIAL_BYTES", 64, Use.SIZE),
    /** The AOF is written, loaded and scanned in chunks. */
    INCREMENT_TAIL("persistence/aof/IncrementTail.offset", "PIECE_BYTES", 64, Use.SIZE),
    /** A base file has several commands for one key. */
    COMMAND_ELEMENTS("persistence/aof/CommandWriter.elements", "ELEMENTS_MAX", 3, Use.MINIMUM),
    /** A snapshot is read and written incrementally. */
    COMMAND_BATCH("persistence/aof/CommandWriter.next", "BATCH_BYTES", 256),
    /** Writes wait for the fsync under {@code everysec}. */
    SLOW_FSYNC("node/aof/FileSync.holds", "SLOW_NANOS", 100_000),
    /** A rewrite stops waiting for a slot import. */
    REWRITE_DURING_IMPORT("node/aof/RewriteSchedule.due", "IMPORT_NANOS_MAX", 0),

    /** A record migrates in a separate request. */
    RECORD_IN_OWN_REQUEST("node/slotmigration/RecordRequests.begins", "PACK_BYTES", 64),
    /** The target releases the lock between batches. */
    RECORDS_UNDER_ONE_LOCK("node/slotmigration/RecordImporter.put", "UNDER_ONE_LOCK", 2),
    /** The source pauses its scan of the slots. */
    CROWDED_EXPORT("node/slotmigration/SlotExportQueue.count", "READY_BYTES", 256),
    /** The source sends more changes before it pauses writes. */
    FURTHER_CATCH_UP("node/slotmigration/ExportStream.hasCaughtUp", "NEARLY_EVEN_BYTES", 64),
    /** The target waits for its replicas. */
    IMPORT_WINDOW("node/slotmigration/ImportThrottle.waits", "windowBytes", 256),
    /** The target saves. */
    SAVE_AFTER_MOVES("node/slotmigration/SlotMigrations.saveWhenQuiet", "QUIET_NANOS"),

    /** Buffers spill to disk, and slow readers are paused; {@code TightMemory} sets the limit. */
    MEMORY_LOW("node/process/MemoryBudget.freeBytes", "calmBytes", 1 << 20);

    private static final ClassDesc HOOKS = ClassDesc.of(Threshold.class.getPackageName(), "SimulatorHooks");

    private final String type;
    private final String method;
    private final String limit;
    private final long lowered;
    private final Use use;

    /** What the method does with the limit. */
    private enum Use {
        /** It is the right side of a comparison. */
        COMPARISON,
        /** It is an argument of the only {@code Math.min}. */
        MINIMUM,
        /** It is the size of a buffer or a step. The lowered size is so small that each use counts. */
        SIZE
    }

    /** A threshold that the faults of a play reach as it is. */
    Threshold(String place, String limit) {
        this(place, limit, Long.MAX_VALUE);
    }

    Threshold(String place, String limit, long lowered) {
        this(place, limit, lowered, Use.COMPARISON);
    }

    /** @param limit a number, or the name of a field or a method */
    Threshold(String place, String limit, long lowered, Use use) {
        type = "io/granary/" + place.substring(0, place.indexOf('.'));
        method = place.substring(place.indexOf('.') + 1);
        this.limit = limit;
        this.lowered = lowered;
        this.use = use;
    }

    /** The internal name of the class. */
    String type() {
        return type;
    }

    long lowered() {
        return lowered;
    }

    static List<Edit> editsOf(String type) {
        return Stream.of(values()).filter(each -> each.type.equals(type)).map(Threshold::edit).toList();
    }

    Edit edit() {
        return new Edit(limit + " in " + method, this::isIn, Rewriting::new);
    }

    private boolean isIn(MethodModel model) {
        String name = model.methodName().stringValue();
        return (name.equals(method) || name.startsWith("lambda$" + method + "$"))
                && model.code().stream().flatMap(code -> code.elementStream()).anyMatch(new Rewriting(model)::isUse);
    }

    /** Reads the code of one method from its beginning. */
    private final class Rewriting implements CodeTransform {

        /** The compiler puts the value of a constant in place of its name. */
        private final String value;
        private boolean afterLimit;

        Rewriting(MethodModel model) {
            value = model.parent().orElseThrow().fields().stream().filter(field -> field.fieldName().equalsString(limit))
                    .flatMap(field -> field.findAttribute(Attributes.constantValue()).stream())
                    .map(constant -> constant.constant().constantValue().toString()).findFirst().orElse(limit);
        }

        boolean isUse(CodeElement element) {
            if (!(element instanceof Instruction next)) {
                return false;
            }
            boolean compares = afterLimit && (next.opcode() == Opcode.LCMP || next.opcode().name().startsWith("IF_ICMP"));
            afterLimit = switch (next) {
                case ConstantInstruction constant -> constant.constantValue().toString().equals(value);
                case FieldInstruction field -> field.name().equalsString(limit);
                case InvokeInstruction call -> call.name().equalsString(limit);
                default -> afterLimit && next.opcode() == Opcode.I2L;
            };
            return switch (use) {
                case COMPARISON -> compares;
                case MINIMUM -> next instanceof InvokeInstruction call && call.name().equalsString("min");
                case SIZE -> afterLimit && next instanceof ConstantInstruction;
            };
        }

        @Override
        public void accept(CodeBuilder code, CodeElement element) {
            if (!isUse(element)) {
                code.with(element);
            } else if (element instanceof ConstantInstruction size) {
                hook(code.with(size).conversion(size.typeKind(), TypeKind.LONG), "size", "(JI)J")
                        .conversion(TypeKind.LONG, size.typeKind());
            } else if (element instanceof InvokeInstruction minimum) {
                TypeKind kind = TypeKind.from(minimum.typeSymbol().returnType());
                hook(code.with(minimum).conversion(kind, TypeKind.LONG), "size", "(JI)J").conversion(TypeKind.LONG, kind);
            } else if (((Instruction) element).opcode() == Opcode.LCMP) {
                hook(code, "compare", "(JJI)I");
            } else {
                hook(code, "compare", "(III)I").iconst_0().with(element);
            }
        }

        private CodeBuilder hook(CodeBuilder code, String name, String descriptor) {
            return code.loadConstant(ordinal()).invokestatic(HOOKS, name, MethodTypeDesc.ofDescriptor(descriptor));
        }
    }
}
