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
 * whether the play has crossed it.
 */
public enum Threshold {

    PIPE_FULL("node/network/BytePipe.write", "BYTES_MAX", 256),
    SNAPSHOT_WINDOW("node/replication/replicas/StreamedSync.awaitRoom", "WINDOW_BYTES", 256),
    SNAPSHOT_FILE_PART("node/replication/replicas/SnapshotFile.read", "PART_BYTES", 512, Use.MINIMUM),
    SNAPSHOT_FILE_SYNC("node/replication/replicas/FiledSync.chunk", "SYNC_BYTES", 512),
    RECEIVED_FILE_SYNC("node/snapshot/ReceivedFile.fill", "SYNC_BYTES", 512),
    EARLY_STREAM_SLICE("node/replication/PrimaryLink.beginStream", "EARLY_SLICE_BYTES", 16, Use.MINIMUM),
    LOG_ROUND("node/replication/replicas/LogSender.send", "ROUND_BYTES", 64),
    UNASKED_ACKNOWLEDGEMENT("node/replication/PrimaryStream.apply", "PROGRESS_BYTES", 1024),
    PARALLEL_CHUNK("node/dispatch/ParallelStream.apply", "CHUNK_BYTES_MAX", 512),
    SILENT_PRIMARY("node/replication/PrimaryLink.tick", "getAsLong"),
    STEADY_LINK("node/replication/ReplicationClient.endLink", "STEADY_MS", 2000),
    SILENT_REPLICA("node/replication/replicas/WriteQuorumGate.shortfall", "SILENT_SECONDS"),
    STUCK_QUORUM("node/replication/replicas/WriteQuorumGate.shortfall", "STUCK_NANOS"),
    REPEATED_QUESTION("node/replication/replicas/QuorumQuestions.waiting", "PATIENCE_NANOS"),

    SPOOLING("node/spool/Spool.isTooLarge", "movableBytesMax", 1),
    SPOOL_BATCH("node/spool/Spool.stage", "batchBytes", 16_384),
    SPOOL_FETCH("node/spool/Spool.fetch", "smallBytes", 1),
    SPOOL_FILE("node/spool/Spool.lastFile", "FILE_BYTES", 1),

    SNAPSHOT_STEP("node/snapshot/RdbStream.step", "STEP_BYTES", 1, Use.SIZE),
    SNAPSHOT_CHUNK("node/snapshot/SinkChannel.write", "CHUNK_BYTES", 512, Use.MINIMUM),
    COPY_IN_OWN_BLOCK("node/snapshot/RecordCopies.visit", "32768", 64),
    STRING_IN_PIECES("slots/keyspace/SnapshotWalk.isLongString", "wholeStringBytesMax", CutString.PIECE_BYTES),
    KEY_WITHOUT_BATCH("node/snapshot/KeyBatch.fits", "RECORD_BYTES_MAX", 64),
    VALUE_IN_PARTS("persistence/rdb/RdbValue.readPart", "PART_BYTES", 9000),
    VALUE_WITHOUT_COPY("node/snapshot/ValueIntake.isLong", "COPIED_BYTES_MAX", 65_536),

    FILE_SYNC("persistence/disk/Replacement.write", "syncBytes", 4096),
    SAVE_RETRY("node/snapshot/Saves.waitsAfterFailure", "RETRY_MS", 500),
    INCREMENT_BATCH("persistence/aof/IncrementWriter.log", "BATCH_BYTES", 128),
    INCREMENT_WRITE("persistence/aof/IncrementWriter.gather", "remaining", 1024),
    INCREMENT_READ("persistence/aof/IncrementReader.<init>", "INITIAL_BYTES", 64, Use.SIZE),
    INCREMENT_TAIL("persistence/aof/IncrementTail.offset", "PIECE_BYTES", 64, Use.SIZE),
    COMMAND_ELEMENTS("persistence/aof/CommandWriter.elements", "ELEMENTS_MAX", 3, Use.MINIMUM),
    COMMAND_BATCH("persistence/aof/CommandWriter.next", "BATCH_BYTES", 256),
    SLOW_FSYNC("node/aof/FileSync.holds", "SLOW_NANOS", 100_000),
    REWRITE_DURING_IMPORT("node/aof/RewriteSchedule.due", "IMPORT_NANOS_MAX", 0),

    RECORD_IN_OWN_REQUEST("node/slotmigration/RecordRequests.begins", "PACK_BYTES", 64),
    RECORDS_UNDER_ONE_LOCK("node/slotmigration/RecordImporter.put", "UNDER_ONE_LOCK", 2),
    CROWDED_EXPORT("node/slotmigration/SlotExportQueue.count", "READY_BYTES", 256),
    FURTHER_CATCH_UP("node/slotmigration/Export.catchUp", "NEARLY_EVEN_BYTES", 64),
    IMPORT_WINDOW("node/slotmigration/ImportThrottle.waits", "windowBytes", 256),
    SAVE_AFTER_MOVES("node/slotmigration/SlotMigrations.saveWhenQuiet", "QUIET_NANOS"),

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
