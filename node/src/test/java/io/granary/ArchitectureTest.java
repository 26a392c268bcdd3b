package io.granary;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import io.granary.gossip.machine.Gossip;
import io.granary.lua.LuaState;
import io.granary.modules.DataCommands;
import io.granary.modules.DataTypes;
import io.granary.modules.LoadPartsCommand;
import io.granary.node.Node;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.NodeCall;
import io.granary.persistence.disk.Disk;
import io.granary.resp.Request;
import io.granary.resp.Segments;
import io.granary.slots.Slot;
import io.granary.slots.memory.NativeMemory;
import io.granary.sources.SourceDefinition;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.Timer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ThreadFactory;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Checks the rules of ARCHITECTURE.md that the compiler cannot check. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("checks")
class ArchitectureTest {

    private static final String[] BELOW_NODE = {"io.granary.resp..", "io.granary.slots..", "io.granary.modules..", "io.granary.lua..",
        "io.granary.gossip..", "io.granary.persistence.."};

    private static final List<String> MODULES = List.of("resp", "slots", "modules", "lua", "gossip", "persistence", "sources", "node",
            "tools", "testing");

    private static final Set<String> CLOCK_METHODS = Set.of("now", "currentTimeMillis", "nanoTime");

    private static final Set<String> CHANCE = Set.of("java.util.Random", "java.util.SplittableRandom",
            "java.security.SecureRandom", "java.util.UUID", "java.util.concurrent.ThreadLocalRandom");

    /** The allowed types of static fields. Their values cannot change. */
    private static final Set<String> UNCHANGEABLE = Set.of(
            "java.lang.String", "java.lang.Integer", "java.util.List", "java.util.Set", "java.util.Map", "java.util.Optional",
            "java.util.OptionalInt", "java.util.OptionalLong", "java.util.Comparator", "java.util.function.Function",
            "java.util.function.Predicate", "java.util.regex.Pattern", "java.nio.charset.Charset", "java.nio.ByteOrder",
            "java.nio.file.Path", "java.time.Duration", "java.time.Instant", "java.time.ZoneId",
            "java.time.format.DateTimeFormatter", "java.math.BigDecimal", "java.math.BigInteger", "java.math.MathContext",
            "java.lang.Class", "java.lang.invoke.VarHandle", "java.lang.invoke.MethodHandle", "java.lang.foreign.Linker",
            "java.lang.foreign.MemoryLayout", "java.lang.foreign.StructLayout", "java.lang.foreign.MemorySegment",
            "org.slf4j.Logger", "io.netty.util.AttributeKey", "io.netty.channel.unix.RawUnixChannelOption", "java.lang.ScopedValue");

    private JavaClasses granary;

    @BeforeAll
    void readTheClasses() {
        granary = new ClassFileImporter().importUrls(Stream.of(
                Request.class, Slot.class, DataTypes.class, LuaState.class, Gossip.class, Disk.class, SourceDefinition.class, Node.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation()).toList());
    }

    private void check(ArchRule rule) {
        rule.check(granary);
    }

    @Test
    void theModulesPointDownwards() {
        check(layeredArchitecture().consideringOnlyDependenciesInLayers()
                .layer("node").definedBy("io.granary.node..")
                .layer("persistence").definedBy("io.granary.persistence..")
                .layer("gossip").definedBy("io.granary.gossip..")
                .layer("modules").definedBy("io.granary.modules..")
                .layer("slots").definedBy("io.granary.slots..")
                .layer("lua").definedBy("io.granary.lua..")
                .layer("sources").definedBy("io.granary.sources..")
                .layer("resp").definedBy("io.granary.resp..")
                .whereLayer("node").mayNotBeAccessedByAnyLayer()
                .whereLayer("persistence").mayOnlyBeAccessedByLayers("node")
                .whereLayer("gossip").mayOnlyBeAccessedByLayers("node")
                .whereLayer("modules").mayOnlyBeAccessedByLayers("node", "persistence")
                .whereLayer("slots").mayOnlyBeAccessedByLayers("node", "persistence", "modules", "gossip")
                .whereLayer("lua").mayOnlyBeAccessedByLayers("node")
                .whereLayer("sources").mayOnlyBeAccessedByLayers("node")
                .whereLayer("resp").mayOnlyBeAccessedByLayers("node", "persistence", "modules", "slots"));
    }

    @Test
    void gossipSeesOnlySlotNumbers() {
        check(noClasses().that().resideInAPackage("io.granary.gossip..").should().dependOnClassesThat()
                .resideInAnyPackage("io.granary.slots.*..", "io.granary.resp.."));
    }

    @Test
    void noPackagesImportEachOtherInACycle() throws IOException {
        PackageImports imports = new PackageImports();
        for (String module : MODULES) {
            imports.add(Path.of("..", module, "src", "main", "java"));
        }
        assertThat(imports.packages()).contains("io.granary.resp", "io.granary.tools.granary", "io.granary.node");
        assertThat(imports.cycle()).isEmpty();
    }

    /** EXEC, scripts, blocked clients, replay and sockets stand above the code that runs commands. It reaches them through interfaces. */
    @Test
    void whatRunsCommandsKnowsNothingAboveIt() {
        check(noClasses().that(inNode("dispatch", "condition", "routing", "changes"))
                .should().dependOnClassesThat(inNode("commands", "scripting", "waiting", "replay", "network")));
        check(noClasses().that(inNode("condition", "routing", "changes", "client")).should().dependOnClassesThat(inNode("dispatch")));
    }

    /** A command's body gets a {@code NodeCall}, which can run other commands of the table, so one small cycle remains. */
    @Test
    void noCycleOnTheExecutionPathHasMoreThanTenClasses() {
        ClassDependencies dependencies = new ClassDependencies(granary.that(inNode("dispatch", "replay")));
        assertThat(dependencies.cycleOf(NodeCall.class.getName())).contains(DispatchServices.class.getName());
        assertThat(dependencies.largestCycle()).hasSizeLessThanOrEqualTo(10);
    }

    /** The rest of a node sees only {@code NodeFeature}. */
    @Test
    void oneClassKnowsTheFeatures() {
        DescribedPredicate<JavaClass> features = inNode("features.*");
        check(noClasses().that(not(features.or(name("io.granary.node.Features")))).should().dependOnClassesThat(features));
    }

    /** The core of a node names no single module. It knows the two lists, and the command that carries large values of any module. */
    @Test
    void theCoreKnowsOnlyTheListsOfTheModules() {
        check(noClasses().that(resideInAPackage("io.granary.node..").and(not(inNode("features.*")))).should().dependOnClassesThat(
                resideInAPackage("io.granary.modules..")
                        .and(not(belongToAnyOf(DataTypes.class, DataCommands.class, LoadPartsCommand.class)))));
    }

    @Test
    void noFeatureKnowsAnother() {
        check(slices().matching("io.granary.node.features.(*)..").should().notDependOnEachOther());
    }

    @Test
    void theKindsOfUpstreamAreKnownOnlyWhereTheyAreConnected() {
        for (String kind : List.of("features.following.pair", "features.following.takeover")) {
            check(noClasses().that(not(inNode(kind, "features.following.feature"))).should().dependOnClassesThat(inNode(kind)));
        }
    }

    /** The classes in some packages of {@code node}. Each package must exist, so that a new name cannot turn a rule off. */
    private DescribedPredicate<JavaClass> inNode(String... packages) {
        String[] patterns = Stream.of(packages).map(each -> "io.granary.node." + each + "..").toArray(String[]::new);
        for (String pattern : patterns) {
            assertThat(granary.that(resideInAPackage(pattern)).size()).as("classes in %s", pattern).isPositive();
        }
        return resideInAnyPackage(patterns);
    }

    @Test
    void aCycleOfImportsIsFound(@TempDir Path root) throws IOException {
        write(root, "a/One.java", "import io.granary.b.Two;\nimport io.granary.d.Four;\n");
        write(root, "b/Two.java", "import static io.granary.c.Three.THREE;\n");
        write(root, "c/Three.java", "import io.granary.d.Four;\n");
        write(root, "d/Four.java", "import io.granary.d.e.Five;\n");
        PackageImports imports = new PackageImports();
        imports.add(root);
        assertThat(imports.cycle()).isEmpty();
        write(root, "c/Back.java", "import io.granary.b.Two.Nested;\n");
        imports.add(root);
        assertThat(imports.cycle()).containsExactly(
                "io.granary.b imports io.granary.c (Two.java)", "io.granary.c imports io.granary.b (Back.java)");
    }

    private static void write(Path root, String name, String text) throws IOException {
        Path file = root.resolve("io/granary").resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    @Test
    void theTimeIsReadInNodeAlone() {
        check(noClasses().that().resideInAnyPackage(BELOW_NODE).should().accessTargetWhere(describe("reads a clock",
                access -> CLOCK_METHODS.contains(access.getTarget().getName())
                        && access.getTargetOwner().getPackageName().startsWith("java."))));
    }

    @Test
    void chanceEntersThroughNodeAlone() {
        check(noClasses().that().resideInAnyPackage(BELOW_NODE).should().accessTargetWhere(describe("draws by itself",
                access -> CHANCE.contains(access.getTargetOwner().getName()) && !access.getName().equals("from")))
                .orShould().callMethod(Math.class, "random"));
    }

    /** Two lock classes may block and wake threads, but they start none. */
    @Test
    void threadsStartInNodeAlone() {
        check(noClasses().that().resideInAnyPackage(BELOW_NODE).should().dependOnClassesThat(describe("run threads",
                type -> type.isAssignableTo(Executor.class) || type.isEquivalentTo(Timer.class)
                        || type.isEquivalentTo(CompletableFuture.class))));
        check(noClasses().that().resideInAnyPackage(BELOW_NODE)
                .and().doNotHaveSimpleName("StripeLock").and().doNotHaveSimpleName("SpinLock")
                .should().dependOnClassesThat().belongToAnyOf(Thread.class));
    }

    /** {@code NodeThreads} gives each thread a handler for its faults. The other classes here finish threads for it. */
    @Test
    void oneClassMakesTheThreadsOfANode() {
        check(noClasses().that().resideInAPackage("io.granary.node..")
                .and().haveNameNotMatching(".*\\.(NodeThreads(\\$\\d)?|ThreadPriority|ClientThreads?)")
                .should().accessTargetWhere(describe("makes or borrows a thread", ArchitectureTest::makesThread)));
    }

    private static boolean makesThread(JavaAccess<?> access) {
        JavaClass type = access.getTargetOwner();
        String method = access.getName();
        if (method.equals("<init>")) {
            return type.isAssignableTo(Thread.class) || type.isEquivalentTo(Timer.class)
                    || type.isAssignableTo(ThreadFactory.class) && !type.getSimpleName().equals("ClientThreads")
                    || type.isAssignableTo(Executor.class) && type.getPackageName().startsWith("java.");
        }
        return type.isEquivalentTo(Executors.class) || type.isEquivalentTo(ForkJoinPool.class)
                || type.isEquivalentTo(Thread.class) && Set.of("ofPlatform", "ofVirtual", "startVirtualThread").contains(method)
                || type.isAssignableTo(CompletionStage.class) && method.endsWith("Async")
                        && !access.getTarget().getFullName().contains(Executor.class.getName());
    }

    /** A future keeps the exception of its task. The classes here read the future, or give it a task that reports or cannot fail. */
    @Test
    void noFutureHidesAFault() {
        check(noClasses().that().resideInAPackage("io.granary.node..")
                .and().haveNameNotMatching(".*\\.(ClusterBus|EventLoops|Functions|GossipDriver|Replication|SeedSurvey)")
                .and().haveNameNotMatching(".*\\.(SetSlotCommand|VotersCommand)")
                .should().accessTargetWhere(describe("runs a task in a future", access ->
                        access.getTargetOwner().isAssignableTo(ExecutorService.class) && access.getName().matches("submit|invokeA..")
                        || access.getTargetOwner().isAssignableTo(CompletionStage.class)
                                && access.getName().matches("then.*|when.*|handle|exceptionally.*|.*Async"))));
    }

    @Test
    void socketsAreOpenedInNodeAlone() {
        check(noClasses().that().resideInAnyPackage(BELOW_NODE).should().dependOnClassesThat()
                .resideInAnyPackage("java.net..", "java.nio.channels.spi..", "javax.net.."));
    }

    @Test
    void gossipTouchesNoFile() {
        check(noClasses().that().resideInAPackage("io.granary.gossip..").should().dependOnClassesThat()
                .resideInAnyPackage("java.io..", "java.nio.file..", "java.nio.channels..")
                .andShould().notBe(IOException.class));
    }

    @Test
    void nettyIsKnownToRespAndNodeAlone() {
        check(noClasses().that().resideOutsideOfPackages("io.granary.resp..", "io.granary.node..")
                .should().dependOnClassesThat().resideInAPackage("io.netty.."));
        check(noClasses().that().resideInAPackage("io.granary.resp..")
                .should().dependOnClassesThat(resideInAPackage("io.netty..").and(not(
                        resideInAPackage("io.netty.buffer..").or(resideInAPackage("io.netty.util.."))))));
    }

    /** Other classes hold offsets into a segment, whose bounds the JVM or {@link Segments} checks. So they stay inside of it. */
    @Test
    void onlyTheAllocatorMakesMemoryOfAnAddress() {
        check(noClasses().that(not(name(NativeMemory.class.getName()))).should().accessTargetWhere(describe("chooses its own bounds",
                access -> access.getTargetOwner().isEquivalentTo(MemorySegment.class)
                        && Set.of("ofAddress", "reinterpret").contains(access.getName()))));
        check(noClasses().that(not(name(Segments.class.getName()))).should().dependOnClassesThat()
                .haveNameMatching("(sun|jdk.internal).misc.Unsafe|io.netty.util.internal.PlatformDependent"));
    }

    @Test
    void nothingStaticChanges() {
        check(fields().that().areStatic().and().areDeclaredInClassesThat().resideInAPackage("io.granary..")
                .should(new ArchCondition<JavaField>("be final and of an unchangeable type") {
                    @Override
                    public void check(JavaField field, ConditionEvents events) {
                        if (!isConstant(field)) {
                            events.add(SimpleConditionEvent.violated(field, field.getDescription() + " can change"));
                        }
                    }
                }));
    }

    /** The content of an array can always change. So a static array must be private, with a name in capitals. */
    private static boolean isConstant(JavaField field) {
        if (field.getModifiers().contains(JavaModifier.SYNTHETIC)) {
            return true;
        }
        JavaClass type = field.getRawType();
        boolean unchangeable = type.isPrimitive() || type.isEnum() || type.isRecord()
                || UNCHANGEABLE.contains(type.getName())
                || type.getName().startsWith("java.lang.foreign.ValueLayout$")
                || type.isArray() && field.getModifiers().contains(JavaModifier.PRIVATE)
                || type.getPackageName().startsWith("io.granary") && hasOnlyFinalFields(type);
        return field.getModifiers().contains(JavaModifier.FINAL) && unchangeable;
    }

    private static boolean hasOnlyFinalFields(JavaClass type) {
        return type.getAllFields().stream().filter(field -> !field.getModifiers().contains(JavaModifier.STATIC))
                .filter(field -> field.getOwner().getPackageName().startsWith("io.granary"))
                .allMatch(field -> field.getModifiers().contains(JavaModifier.FINAL));
    }

    /** The last bit of these functions depends on the processor. Use {@code StrictMath} or {@code RoundedMath}. */
    @Test
    void commandsCalculateTheSameOnEachProcessor() {
        check(noClasses().that().resideInAnyPackage("io.granary.slots..", "io.granary.modules..", "io.granary.persistence..")
                .should().accessTargetWhere(describe("is an inexact function of Math", access ->
                        access.getTargetOwner().isEquivalentTo(Math.class)
                                && access.getName().matches("a?(sin|cos|tan)[h2]?|exp(m1)?|log(10|1p)?|pow|cbrt|hypot"))));
    }

    @Test
    void onlyMainEndsTheProcess() {
        check(noClasses().that().doNotHaveSimpleName("Main").should().callMethod(System.class, "exit", int.class));
    }

    private static <T> DescribedPredicate<T> describe(String description, Predicate<? super T> predicate) {
        return DescribedPredicate.describe(description, predicate);
    }
}
