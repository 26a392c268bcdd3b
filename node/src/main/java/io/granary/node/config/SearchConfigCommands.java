package io.granary.node.config;

import static io.granary.slots.command.CommandFlag.ADMIN;

import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Glob;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;

/** FT.CONFIG: the {@link SearchDirectives} under the names of Redis's search module 2. */
public final class SearchConfigCommands {
    /** Version 0.3.0 accepted these values from any caller, without an effect. */
    private static final Map<String, String> DEFAULTS_OF_REDIS = Map.of(
            "TIMEOUT", "500", "ON_TIMEOUT", "return", "MINPREFIX", "2", "MAXEXPANSIONS", "200", "DEFAULT_DIALECT", "1");

    /** How FT.CONFIG shows the value -1. */
    private static final String UNLIMITED = "unlimited";

    private final Configuration configuration;
    private final ConfigCommands.Change change;
    private final Predicate<SlotCall> mayChange;

    /**
     * The commands over a configuration.
     *
     * @param mayChange whether the caller could run CONFIG SET instead
     */
    public SearchConfigCommands(Configuration configuration, ConfigCommands.Change change, Predicate<SlotCall> mayChange) {
        this.configuration = configuration;
        this.change = change;
        this.mayChange = mayChange;
    }

    public List<Command<SlotCall>> table() {
        return Command.family(Group.SEARCH,
                Command.<SlotCall>container("FT.CONFIG"),
                Command.<SlotCall>of("FT.CONFIG GET", "option:string", this::get)
                        .doc("1.0.0", "O(1)", "Returns the values of search options.")
                        .flags(ADMIN),
                Command.<SlotCall>of("FT.CONFIG SET", "option:string value:string", this::set)
                        .doc("1.0.0", "O(1)", "Sets a search option.")
                        .flags(ADMIN));
    }

    private static String option(SlotCall call) {
        return call.request().toText(2).toUpperCase(Locale.ROOT);
    }

    private void get(SlotCall call) {
        Glob wanted = new Glob(option(call).getBytes(StandardCharsets.ISO_8859_1), false);
        Map<String, String> found = new TreeMap<>(SearchDirectives.BY_OPTION);
        found.keySet().removeIf(name -> !wanted.matches(name.getBytes(StandardCharsets.ISO_8859_1), name.length()));
        ReplyWriter reply = call.reply();
        if (reply.resp3()) {
            reply.map(found.size());
        } else {
            reply.array(found.size());
        }
        found.forEach((name, directive) -> {
            if (!reply.resp3()) {
                reply.array(2);
            }
            String value = Objects.requireNonNull(configuration.rawValue(directive));
            reply.bulk(name);
            reply.bulk(value.equals("-1") ? UNLIMITED : value);
        });
    }

    private void set(SlotCall call) {
        String directive = SearchDirectives.BY_OPTION.get(option(call));
        if (directive == null) {
            throw new CommandException("Invalid option");
        }
        String given = call.request().toText(3);
        String value = given.equals(UNLIMITED) ? "-1" : given;
        try {
            if (mayChange.test(call)) {
                change.set(call, List.of(directive, value));
            } else if (!value.equalsIgnoreCase(configuration.rawValue(directive))
                    && !value.equalsIgnoreCase(DEFAULTS_OF_REDIS.get(option(call)))) {
                throw new CommandException("Not modifiable at runtime");
            }
        } catch (BadValueException refused) {
            throw Errors.err(Objects.requireNonNull(refused.getMessage()));
        }
        call.reply().ok();
    }
}
