package io.granary.node.simulation;

import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_boolean;
import static java.lang.constant.ConstantDescs.CD_int;
import static java.lang.constant.ConstantDescs.CD_void;
import static java.lang.constant.ConstantDescs.CLASS_INIT_NAME;
import static java.lang.constant.ConstantDescs.MTD_void;
import static java.util.Map.entry;

import io.granary.node.simulation.hooks.Hooks;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.MethodModel;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** All differences between the classes of the simulated JVM and those of a server. */
final class Edits {

    private static final ClassDesc HOOKS = ClassDesc.of(Hooks.class.getName());
    private static final ClassDesc SIMULATOR = ClassDesc.of(Edits.class.getPackageName(), "SimulatorHooks");
    private static final ClassDesc THREAD = ClassDesc.of(Thread.class.getName());
    private static final long PROCESS_ID = 4711;
    private static final int DATABASES = 16;
    private static final long RESIDENT_BYTES = 200L << 20;

    /** A class has a call of {@link #calls} only if it contains one of these names. */
    private static final List<String> CALLED = List.of("nanoTime", "currentTimeMillis", "newThread", "java/lang/ProcessHandle");

    /** The classes of {@code java.base} that get {@link #calls}, beside those of the next table. */
    static final List<String> TIMED_IN_JDK = List.of("java/util/concurrent", "java/util/ImmutableCollections.class",
            "java/time/Clock$SystemClock.class");

    static final Map<String, List<Edit>> OF_JDK = Map.ofEntries(
            entry("java/lang/Thread", List.of(
                    Edit.before("start()V", (code, _) -> refuseRealThread(code)),
                    Edit.before("start(Ljdk/internal/vm/ThreadContainer;)V", (code, _) -> refuseRealThread(code)))),
            entry("java/lang/ThreadBuilders", List.of(Edit.before(
                    "newVirtualThread(Ljava/util/concurrent/Executor;Ljava/lang/String;ILjava/lang/Runnable;)Ljava/lang/Thread;",
                    Edits::hookInPlays))),
            entry("java/lang/ThreadBuilders$PlatformThreadBuilder", List.of(Edit.before(
                    "unstarted(Ljava/lang/Runnable;)Ljava/lang/Thread;", Edits::unstartedInPlays))),
            entry("java/lang/VirtualThread", List.of(
                    Edit.replace("schedule(Ljava/lang/Runnable;JLjava/util/concurrent/TimeUnit;)Ljava/util/concurrent/Future;",
                            Edit.forwardTo(HOOKS)),
                    // the scheduler does this work between two turns
                    Edit.replace("unblockVirtualThreads()V", (code, _) -> code.return_()))),
            // the common pool has real threads
            entry("java/util/concurrent/CompletableFuture", List.of(
                    Edit.before("supplyAsync(Ljava/util/function/Supplier;)Ljava/util/concurrent/CompletableFuture;", Edits::hookInPlays),
                    Edit.before("runAsync(Ljava/lang/Runnable;)Ljava/util/concurrent/CompletableFuture;", Edits::hookInPlays),
                    Edit.replace("arrangeTimeout(JLjava/util/concurrent/CompletableFuture$Timeout;)V", (code, _) -> code.lload(1).aload(3)
                            .invokestatic(HOOKS, "arrangeTimeout", MethodTypeDesc.ofDescriptor("(JLjava/lang/Runnable;)V")).return_()))),
            entry("java/time/Clock", List.of(Edit.before("currentInstant()Ljava/time/Instant;", Edits::hookInPlays))),
            entry("java/util/concurrent/ThreadLocalRandom", List.of(Edit.before("nextSeed()J", Edits::hookInPlays))),
            entry("java/security/SecureRandom", List.of(Edit.before("nextBytes([B)V", Edits::hookInPlays))),
            entry("sun/nio/ch/FileChannelImpl", List.of(
                    Edit.before("force(Z)V", (code, _) -> code.invokestatic(HOOKS, "force", MTD_void)),
                    Edit.ofCalls("sun/nio/ch/FileDispatcher.force", (code, _) -> code.pop2().pop().iconst_0()))),
            // only for speed: all method types with as many parameters would have the same hash
            entry("java/lang/invoke/MethodType", List.of(Edit.ofCalls("java/lang/Object.hashCode",
                    (code, _) -> code.invokestatic(HOOKS, "hashOfClass", MethodTypeDesc.of(CD_int, CD_Object))).in("hashCode"::equals))));

    private static final Map<String, List<Edit>> OF_CLASS_PATH = Map.ofEntries(
            // these three have state that would outlive a play
            entry("io/netty/util/concurrent/GlobalEventExecutor", List.of(
                    Edit.replace("execute(Ljava/lang/Runnable;)V", Edit.forwardTo(SIMULATOR)))),
            entry("io/netty/channel/DefaultChannelId", List.of(
                    Edit.ofCalls("java/util/concurrent/atomic/AtomicInteger.getAndIncrement", (code, _) -> code.pop().iconst_0()))),
            entry("io/granary/node/embedded/NodePorts", List.of(Edit.replace("next(I)I", Edit.forwardTo(SIMULATOR)))),
            // the real thread of finalizers would take the locks of a running node
            entry("io/netty/buffer/PoolThreadCache$FreeOnFinalize", List.of(Edit.replace("finalize()V", (code, _) -> code.return_()))),
            // the holder may stall for milliseconds, and each yield would take a turn of a microsecond
            entry("io/granary/slots/memory/SpinLock", List.of(Edit.ofCalls("java/lang/Thread.yield",
                    (code, _) -> code.invokestatic(SIMULATOR, "yieldLong", MTD_void)))),
            // this would change the priority of the carrier
            entry("io/granary/node/priority/ThreadPriority", List.of(Edit.replace("take()V", (code, _) -> code.return_()))),
            // only for speed: the node that calculates a second of a backup would walk through hundreds of empty databases
            entry("io/granary/tools/continuous/Replay", List.of(
                    Edit.ofCalls("io/granary/node/config/Configuration.clusterDatabasesMax", (code, _) -> code.loadConstant(DATABASES)))),
            // a node that follows reads INFO, so the figures of the real process would change the bytes between nodes
            entry("io/granary/node/system/Machine", List.of(
                    Edit.replace("residentBytes()J", (code, _) -> code.loadConstant(RESIDENT_BYTES).lreturn()),
                    Edit.replace("cpuTime()Lio/granary/node/system/Machine$CpuTime;", Edit.forwardTo(SIMULATOR)))),
            entry("io/granary/node/features/following/link/Journal", List.of(
                    Edit.replace("bootId()Ljava/lang/String;", Edit.forwardTo(SIMULATOR)))),
            entry("io/granary/node/client/SendQueue", List.of(
                    Edit.replace("bytes(Lio/netty/channel/Channel;)J", Edit.forwardTo(SIMULATOR)),
                    Edit.replace("bytesAtReset(Lio/netty/channel/Channel;)J", Edit.forwardTo(SIMULATOR)))),
            entry("io/granary/node/client/ClientThread", List.of(Edit.ofCalls("java/lang/Thread.currentThread",
                    (code, call) -> code.invokestatic(SIMULATOR, "currentThread", call.typeSymbol())))),
            entry("io/granary/node/cluster/GossipDriver", List.of(Edit.ofCalls("io/granary/gossip/machine/Gossip.handle", (code, call) ->
                    code.invokestatic(SIMULATOR, "handle", call.typeSymbol().insertParameterTypes(0, call.owner().asSymbol()))))),
            entry("io/granary/node/log/LogOutput", List.of(Edit.before("write([B)V",
                    (code, method) -> code.aload(1).invokestatic(SIMULATOR, "log", method.methodTypeSymbol())))));

    private static final List<Edit> CALLS = calls(false);
    private static final List<Edit> CALLS_OF_GRANARY = calls(true);
    private static final Edit PREEMPTION_POINTS = new SharedAccesses().edit();

    private Edits() {}

    /** The calls that are replaced in all classes. Granary's threads may stall after they have read a clock. */
    private static List<Edit> calls(boolean stalls) {
        Stream<Edit> clocks = Stream.of("java/lang/System.nanoTime", "java/lang/System.currentTimeMillis").flatMap(clock -> Stream.of(
                // a constant outlives a play; this also fixes the order of Set.of and Map.of
                Edit.ofCalls(clock, (code, _) -> code.lconst_0()).in(CLASS_INIT_NAME::equals),
                Edit.ofCalls(clock, (code, call) -> {
                    code.invokestatic(HOOKS, call.name().stringValue(), call.typeSymbol());
                    if (stalls) {
                        code.invokestatic(SIMULATOR, "mayStall", MTD_void);
                    }
                })));
        return Stream.concat(clocks, Stream.of(
                Edit.ofCalls("java/util/concurrent/ThreadFactory.newThread",
                        (code, call) -> code.with(call).invokestatic(HOOKS, "standIn", MethodTypeDesc.of(THREAD, THREAD))),
                Edit.ofCalls("java/lang/ProcessHandle.pid", (code, _) -> code.pop().loadConstant(PROCESS_ID)))).toList();
    }

    /** In a play, the hook with the same name runs instead of the method. */
    private static void hookInPlays(CodeBuilder code, MethodModel method) {
        code.invokestatic(HOOKS, "isSimulated", MethodTypeDesc.of(CD_boolean))
                .ifThen(simulated -> Edit.forwardTo(HOOKS).accept(simulated, method));
    }

    private static void refuseRealThread(CodeBuilder code) {
        code.aload(0).invokestatic(HOOKS, "start", MethodTypeDesc.of(CD_void, THREAD));
    }

    /** {@code if (Hooks.isSimulated()) return factory().newThread(task);} with a stand-in for the thread. */
    private static void unstartedInPlays(CodeBuilder code, MethodModel method) {
        ClassDesc factory = ClassDesc.of("java.util.concurrent.ThreadFactory");
        code.invokestatic(HOOKS, "isSimulated", MethodTypeDesc.of(CD_boolean)).ifThen(simulated -> simulated
                .aload(0).invokeinterface(THREAD.nested("Builder"), "factory", MethodTypeDesc.of(factory))
                .aload(1).invokeinterface(factory, "newThread", method.methodTypeSymbol())
                .invokestatic(HOOKS, "standIn", MethodTypeDesc.of(THREAD, THREAD)).areturn());
    }

    /** The class with this internal name as the simulated JVM has it; the same array if there is no difference. */
    static byte[] apply(String name, byte[] original) {
        List<Edit> required = OF_JDK.getOrDefault(name, OF_CLASS_PATH.getOrDefault(name, List.of()));
        if (name.startsWith("io/granary/node/simulation/") && !name.contains("Test")) {
            return original;
        }
        List<Edit> optional = new ArrayList<>(Threshold.editsOf(name));
        String text = new String(original, StandardCharsets.ISO_8859_1);
        if (CALLED.stream().anyMatch(text::contains)) {
            optional.addAll(name.startsWith("io/granary/") ? CALLS_OF_GRANARY : CALLS);
        }
        if (SharedAccesses.areIn(name)) {
            optional.add(PREEMPTION_POINTS);
        }
        return required.isEmpty() && optional.isEmpty() ? original : Edit.apply(original, required, optional);
    }

    static IllegalStateException missing(String what) {
        return new IllegalStateException("The simulator needs " + what + ", but does not find it on Java " + Runtime.version() + " of "
                + System.getProperty("java.vendor") + ". Adapt Edits or VirtualThreads in " + Edits.class.getPackageName() + ".");
    }
}
