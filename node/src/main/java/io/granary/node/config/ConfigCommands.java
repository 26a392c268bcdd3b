package io.granary.node.config;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HelpText;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** CONFIG and its subcommands. */
public final class ConfigCommands {

    private static final HelpText HELP = new HelpText(
            "GET <pattern>",
            "    Return parameters matching the glob-like <pattern> and their values.",
            "INFO <pattern> [<pattern> ...]",
            "    Return the types, flags and valid values of the matching parameters.",
            "SET <directive> <value>",
            "    Set the configuration <directive> to <value>.",
            "RESETSTAT",
            "    Reset statistics reported by the INFO command.",
            "REWRITE",
            "    Rewrite the configuration file.");

    private final Configuration configuration;
    private final Runnable resetStatistics;
    private final Change change;
    private final BooleanSupplier loading;
    private final Predicate<SlotCall> seesPasswords;

    /** Changes settings for a client. */
    @FunctionalInterface
    public interface Change {

        /**
         * Changes all of the settings or none.
         *
         * @param namesAndValues in turn
         * @throws BadValueException with the text of the error reply behind its code
         */
        void set(SlotCall call, List<String> namesAndValues) throws BadValueException;
    }

    /**
     * The commands over a configuration.
     *
     * @param resetStatistics what CONFIG RESETSTAT does
     * @param change          what CONFIG SET does
     * @param loading         whether data are being loaded, in the place of others or beside them
     * @param seesPasswords   whether CONFIG GET returns passwords to a caller
     */
    public ConfigCommands(
            Configuration configuration, Runnable resetStatistics, Change change, BooleanSupplier loading,
            Predicate<SlotCall> seesPasswords) {
        this.configuration = configuration;
        this.resetStatistics = resetStatistics;
        this.change = change;
        this.loading = loading;
        this.seesPasswords = seesPasswords;
    }

    public List<Command<SlotCall>> table() {
        return Command.family(Group.SERVER,
                Command.<SlotCall>container("CONFIG")
                        .doc("2.0.0", "Depends on subcommand.", "A container for server configuration commands."),
                Command.<SlotCall>of("CONFIG GET", "parameter [parameter ...]", this::get)
                        .doc("2.0.0", "O(N) when N is the number of configuration parameters provided",
                                "Returns the effective values of configuration parameters.")
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
                        .history("7.0.0", "Added the ability to pass multiple pattern parameters in one call"),
                Command.<SlotCall>of("CONFIG HELP", "", call -> HELP.write(call.request(), call.reply()))
                        .doc("5.0.0", "O(1)", "Returns helpful text about the different subcommands.")
                        .flags(LOADING, STALE),
                Command.<SlotCall>of("CONFIG INFO", "parameter [parameter ...]", this::info)
                        .doc("Valkey 9.2.0", "O(N) when N is the number of configuration parameters provided",
                                "Returns the types, flags and valid values of configuration parameters.")
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE),
                Command.<SlotCall>of("CONFIG RESETSTAT", "", this::resetStat)
                        .doc("2.0.0", "O(1)", "Resets the server's statistics.")
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
                        .tips("request_policy:all_nodes", "response_policy:all_succeeded"),
                Command.<SlotCall>of("CONFIG REWRITE", "", this::rewrite)
                        .doc("2.8.0", "O(1)", "Persists the effective configuration to file.")
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
                        .tips("request_policy:all_nodes", "response_policy:all_succeeded"),
                Command.<SlotCall>of("CONFIG SET", "parameter value [parameter value ...]", this::set)
                        .doc("2.0.0", "O(N) when N is the number of configuration parameters provided",
                                "Sets configuration parameters in-flight.")
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
                        .tips("request_policy:all_nodes", "response_policy:all_succeeded")
                        .history("7.0.0", "Added the ability to set multiple parameters in one call."));
    }

    private void get(SlotCall call) {
        Map<String, String> found = configuration.matching(Arguments.texts(call.request(), 2));
        if (!seesPasswords.test(call)) {
            found.keySet().removeIf(Directive::isPassword);
        }
        int server = call.keyspace().numbers().standaloneServer(call.database());
        if (server >= 0) {
            // the standalone server inside the cluster has other values than its node
            found.computeIfPresent("databases", (_, _) -> Integer.toString(StandaloneDatabases.COUNT));
            found.computeIfPresent("cluster-enabled", (_, _) -> "no");
            for (String port : List.of("port", "tls-port")) {
                found.computeIfPresent(port,
                        (_, _) -> Integer.toString(StandalonePorts.of(configuration.text("standalone-" + port), server)));
            }
        }
        call.reply().map(found.size());
        for (Map.Entry<String, String> setting : found.entrySet()) {
            call.reply().bulk(setting.getKey());
            call.reply().bulk(setting.getValue());
        }
    }

    private void info(SlotCall call) {
        List<String> names = configuration.matching(Arguments.texts(call.request(), 2)).keySet().stream()
                .map(Latin1::lower).distinct().toList();
        call.reply().array(names.size());
        names.forEach(name -> describe(call.reply(), name, Objects.requireNonNull(configuration.find(name)).directive()));
    }

    /** @param name the name or the alias of the directive */
    private static void describe(ReplyWriter reply, String name, Directive directive) {
        boolean isAlias = !name.equals(directive.name());
        String otherName = isAlias ? directive.name() : directive.alias();
        ValueSyntax.Type type = directive.syntax().type();
        List<String> flags = Stream.of(
                directive.isFixed() ? "immutable" : "", Directive.isSecret(name) ? "sensitive" : "",
                directive.syntax().takesManyWords() ? "multi-arg" : "", directive.isGuarded() ? "protected" : "",
                directive.isKeptWhileLoading() ? "deny-loading" : "", isAlias ? "alias" : "").filter(flag -> !flag.isEmpty()).toList();
        reply.map(3 + (otherName == null ? 0 : 1) + (type.field().isEmpty() ? 0 : 1));
        List.of("name", name, "type", type.name(), "flags").forEach(reply::bulk);
        reply.array(flags.size());
        flags.forEach(reply::bulk);
        if (otherName != null) {
            reply.bulk("alias");
            reply.bulk(otherName);
        }
        if (!type.field().isEmpty()) {
            reply.bulk(type.field());
            reply.array(type.values().size());
            type.values().forEach(reply::bulk);
        }
    }

    private void set(SlotCall call) {
        List<String> words = Arguments.texts(call.request(), 2);
        if (words.size() % 2 != 0) {
            throw Errors.SYNTAX;
        }
        if (loading.getAsBoolean() && configuration.anyKeptWhileLoading(words)) {
            throw Errors.LOADING;
        }
        try {
            change.set(call, words);
        } catch (BadValueException refused) {
            throw Errors.err(refused.getMessage());
        }
        call.reply().ok();
    }

    private void rewrite(SlotCall call) {
        try {
            configuration.rewrite();
        } catch (BadValueException refused) {
            throw Errors.err(refused.getMessage());
        }
        call.reply().ok();
    }

    private void resetStat(SlotCall call) {
        resetStatistics.run();
        call.reply().ok();
    }
}
