package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.node.config.Latin1;
import io.granary.tools.backup.ClosedServer;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.RedisUri;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.Survey;
import io.granary.tools.granary.ProgressLine.Amount;
import io.granary.tools.granary.ProgressLine.Work;
import io.granary.tools.importing.Importing;
import java.io.IOException;
import java.net.ConnectException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code granary import}: moves or copies the keys of a server outside of the cluster into the cluster, and copies its functions and search
 * indexes.
 */
@Command(name = "import",
        description = {
            "Moves the keys of a non-cluster server into a cluster.",
            "Keys keep their database numbers, in the cluster or in one of its standalone servers. They are deleted from the source "
                    + "once transferred, unless you use --copy. Functions, search indexes and compaction rules are copied too. "
                    + "Repeat the command to resume an interrupted import."})
final class ImportCommand implements Callable<Integer> {

    private static final int PATIENCE_MS = 5000;

    @Parameters(arity = "0..2", paramLabel = "HOST:PORT", description = ClusterOptions.ANY_NODE)
    private List<String> node = List.of();

    @Option(names = {"--from", "--cluster-from"}, required = true, paramLabel = "HOST:PORT",
            description = "the source server")
    private @Nullable String from;

    @Mixin
    private SourceLogin login = new SourceLogin();

    @Option(names = {"--copy", "--cluster-copy"}, description = "keep the keys on the source server")
    private boolean copy;

    @Option(names = {"--replace", "--cluster-replace"},
            description = "overwrite existing keys, function libraries and search indexes")
    private boolean replace;

    @Option(names = "--search-names", paramLabel = "NAME", split = ",",
            description = "index aliases and dictionaries to copy; needed for a Redis source, which cannot list them")
    private List<String> searchNames = List.of();

    @Option(names = {"--migrate-timeout", "--cluster-timeout"}, paramLabel = "MS", defaultValue = "60000",
            description = "the timeout for each reply from the source or a node (default: ${DEFAULT-VALUE} ms)")
    private int migrateTimeoutMs;

    @Option(names = {"--pipeline", "--cluster-pipeline"}, paramLabel = "N", defaultValue = "200",
            description = "keys per batch (default: ${DEFAULT-VALUE})")
    private int pipeline;

    @Option(names = "--standalone-server", paramLabel = "N",
            description = "import into the Nth standalone server, which has 16 databases; 1 is the server on the first standalone-port")
    private int standaloneServer;

    @Mixin
    private LeaveOutOption leaveOut = new LeaveOutOption();

    @Mixin
    private MemoryOption limits = new MemoryOption();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Usage.require(options.spec(), migrateTimeoutMs > 0, "--migrate-timeout must be positive");
        Usage.requireStandaloneServer(options.spec(), standaloneServer);
        Usage.require(options.spec(), pipeline >= 1 && pipeline <= 10_000, "--pipeline must be in 1..10000");
        RedisUri server = options.uri(Objects.requireNonNull(from, "--from is required"));
        Address source = server.address();
        Access sourceAccess = login.access(server, options.tlsFor(server), migrateTimeoutMs + PATIENCE_MS);
        Survey survey = options.coveredCluster(node);
        Importing.Style style = new Importing.Style(copy, replace, pipeline, standaloneServer - 1, leaveOut.states(options.spec()));
        MemoryCheck memory = limits.check(survey, options);
        try (Importing importing = new Importing(
                source, sourceAccess, survey, options.access().waiting(migrateTimeoutMs + PATIENCE_MS), style, memory)) {
            if (importing.info().text("cluster_enabled").equals("1")) {
                throw new IOException(source + " is a node of a cluster; import takes from a server without cluster mode");
            }
            if (importing.missesData()) {
                throw new IOException("the user may not read all keys of " + source + ", which hides the other keys, libraries and indexes"
                        + "; nothing was changed. Use a user with ~* in all databases");
            }
            importing.requireSideState(options.screen()::warn);
            importing.requireRoom();
            if (standaloneServer > 0) {
                ClosedServer.in(survey, standaloneServer - 1).ifPresent(options.screen()::warn);
            }
            importing.warnings().forEach(options.screen()::warn);
            List<String> libraries = importing.copyFunctions(options.screen()::warn);
            List<String> indexes = importing.copyIndexes(searchNames.stream().map(Latin1::ofUtf8).toList(), options.screen()::warn);
            AtomicLong done = new AtomicLong();
            long all = importing.size();
            long keys;
            try (ProgressLine _ = new ProgressLine(options.screen(),
                    () -> new Work(all == 0 ? 0 : Math.min(1, (double) done.get() / all), new Amount(done.get(), all, "keys")),
                    "the same command continues"
                    + (copy && !replace ? ", with --replace if clients have changed keys in the cluster since" : ""))) {
                keys = importing.run(done::set, options.screen()::warn);
            }
            boolean kept = limits.tellEvictions(memory, options.screen());
            tell(source, keys, libraries, indexes, importing.refusals().values() + importing.withoutDatabase(),
                    kept && importing.written() == 0);
            importing.refusals().losses().forEach(options.screen()::warn);
            if (importing.refusals().values() > 0) {
                throw new IOException(Table.counted(importing.refusals().values(), "key is", "keys are") + " still only at " + source + ": "
                        + String.join("; ", importing.refusals().named()));
            }
            if (importing.withoutDatabase() > 0) {
                throw new IOException(Table.counted(importing.withoutDatabase(), "key is", "keys are") + " still only at " + source
                        + ", because the cluster does not have their databases");
            }
            if (importing.written() > 0) {
                throw new IOException("clients have written " + Table.counted(importing.written(), "key", "keys") + " at " + source
                        + " during the import. Stop them, and repeat the command");
            }
            return kept ? ExitCode.OK : ExitCode.FAILED;
        } catch (ErrorReply refused) {
            throw SourceLogin.refused(source, refused);
        } catch (ConnectException e) {
            throw new IOException("server " + source + ": " + e.getMessage(), e);
        }
    }

    private void tell(Address source, long keys, List<String> libraries, List<String> indexes, long refused, boolean kept) {
        Screen screen = options.screen();
        screen.print(ImmutableMap.of(
                "ok", refused == 0 && kept,
                "from", source.toString(),
                "keys", keys,
                "copied", copy,
                "refused", refused,
                "libraries", libraries,
                "indexes", indexes));
        screen.say(screen.good(Table.counted(keys, "key", "keys")) + (copy ? " copied from " : " moved from ") + source);
        if (!libraries.isEmpty()) {
            screen.say("libraries of functions copied: " + String.join(" ", libraries));
        }
        if (!indexes.isEmpty()) {
            screen.say("search indexes copied: " + String.join(" ", indexes));
        }
    }
}
