package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.node.config.Promise;
import io.granary.tools.cluster.ClusterPromise;
import io.granary.tools.cluster.PromiseSwitch;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code granary promise}: shows or changes what a cluster promises. Without a change, the exit code is 3 if it falls short. */
@Command(name = "promise",
        description = {
            "Shows or changes strong consistency, which is on by default.",
            "With `on`, no failover loses an acknowledged write, reads from a primary are linearizable, and a shard continues without "
                    + "an unresponsive replica. With `zones`, every write is also stored in two availability zones. The command "
                    + "returns when all nodes have applied and saved the setting. Nodes that join later inherit it. The guarantee "
                    + "falls short in a shard with a Redis or Valkey member."})
final class PromiseCommand implements Callable<Integer> {

    @Parameters(arity = "0..2", paramLabel = "[HOST:PORT] [PROMISE]",
            description = "any node of the cluster (default: the cluster of `granary up`), then on, zones or off")
    private List<String> words = List.of();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Words split = Words.of(words);
        Promise wanted = split.rest().isEmpty() ? null : position(split.only(options.spec(), "on, zones or off"));
        Screen screen = options.screen();
        Survey survey = options.cluster(split.cluster()).members();
        PromiseSwitch change = new PromiseSwitch(survey, options.access(), options.deadline(), text -> screen.say("... " + text));
        ClusterPromise promise = ClusterPromise.of(wanted == null ? survey : wanted == Promise.OFF
                ? change.turnOff() : change.turnOn(wanted))
                .orElseThrow(() -> new IOException("no node of this cluster reports a promise, which only Granary has"));
        survey.unreachable().forEach(node -> screen.warn(node.address() + " does not answer; it gets the new setting when it returns"));
        screen.say(promise);
        promise.shortfalls().stream().skip(1).forEach(shortfall -> screen.say("  " + shortfall));
        boolean ok = wanted != null || promise.isKept();
        screen.print(ImmutableMap.of("ok", ok, "promise", promise.facts()));
        return ok ? ExitCode.OK : ExitCode.UNHEALTHY;
    }

    private Promise position(String word) {
        Optional<Promise> promise = PromiseOption.named(word);
        Usage.require(options.spec(), promise.isPresent(), "the promise must be on, zones or off, not " + word);
        return promise.orElseThrow();
    }
}
