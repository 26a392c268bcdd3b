package io.granary.node.commands;

import io.granary.node.client.ClientProfile;
import io.granary.node.client.ClientSession;
import io.granary.node.client.ClientText;
import io.granary.node.client.ClientType;
import io.granary.node.dispatch.NodeCall;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Errors;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/** Selects the clients of CLIENT KILL and CLIENT LIST by the options of Redis and Valkey 9. All conditions have to match. */
final class ClientFilter {

    /** The flags that CLIENT LIST of Redis and Valkey can show. */
    private static final String FLAGS = "AbBcdeEgIiklMNOPrRStTuUx";
    private static final String NOT = "NOT-";

    /** A condition that a client has to meet. */
    private interface Condition {
        boolean matches(ClientSession session, long nowMs);
    }

    /** By the name of the option. A repeated option replaces the earlier one, but IDs add up. */
    private final Map<String, Condition> conditions = new HashMap<>();
    private final Set<Long> ids = new HashSet<>();
    private final Set<Long> excludedIds = new HashSet<>();
    private boolean skipsCaller;

    private ClientFilter(boolean skipsCaller) {
        this.skipsCaller = skipsCaller;
    }

    /** The old form of CLIENT KILL, with an address and nothing else. */
    static ClientFilter ofAddress(String address) {
        ClientFilter filter = new ClientFilter(false);
        filter.conditions.put("ADDR", equal(address, ClientProfile::address));
        return filter;
    }

    /**
     * Reads the options after the subcommand.
     *
     * @param skipsCaller whether the client that asks is left out unless SKIPME says otherwise
     */
    static ClientFilter parse(NodeCall call, boolean skipsCaller) {
        ClientFilter filter = new ClientFilter(skipsCaller);
        for (int i = 2; i < call.argc(); ) {
            if (i + 1 >= call.argc()) {
                throw Errors.SYNTAX;
            }
            i = filter.readOption(call, i);
        }
        return filter;
    }

    /** Reads an option. Returns the index of the next argument. */
    private int readOption(NodeCall call, int arg) {
        String option = call.request().toText(arg).toUpperCase(Locale.ROOT);
        boolean negated = option.startsWith(NOT);
        int value = arg + 1;
        switch (option) {
            case "ID", "NOT-ID" -> {
                return readIds(call, value, negated ? excludedIds : ids);
            }
            case "MAXAGE" -> {
                long seconds = seconds(call, value, "maxage");
                conditions.put(option, (session, nowMs) -> (nowMs - session.profile().createdMs()) / 1000 >= seconds);
            }
            case "IDLE" -> {
                long seconds = seconds(call, value, "idle");
                conditions.put(option, (session, nowMs) -> (nowMs - session.profile().lastActiveMs()) / 1000 >= seconds);
            }
            case "SKIPME" -> skipsCaller = yesOrNo(call, value);
            default -> {
                Condition condition = negatable(call, negated ? option.substring(NOT.length()) : option, value);
                conditions.put(option, (session, nowMs) -> condition.matches(session, nowMs) != negated);
            }
        }
        return value + 1;
    }

    /** Reads an option that also exists with NOT- before its name. */
    private static Condition negatable(NodeCall call, String option, int value) {
        String text = call.request().toText(value);
        return switch (option) {
            case "TYPE" -> {
                ClientType type = ClientCommands.clientType(call, value);
                yield (session, _) -> type == ClientType.of(session);
            }
            case "USER" -> equal(knownUser(call, text), ClientProfile::user);
            case "ADDR" -> equal(text, ClientProfile::address);
            case "LADDR" -> equal(text, ClientProfile::localAddress);
            case "IP" -> equal(text, ClientProfile::hostText);
            case "NAME" -> equal(text, ClientProfile::name);
            case "LIB-NAME" -> equal(text, ClientProfile::libraryName);
            case "LIB-VER" -> equal(text, ClientProfile::libraryVersion);
            case "FLAGS" -> {
                requireLetters(text, FLAGS, "flags");
                yield (session, _) -> text.chars().allMatch(flag -> ClientText.flags(session).indexOf(flag) >= 0);
            }
            case "CAPA" -> {
                requireLetters(text, "r", "capa");
                yield (session, _) -> text.isEmpty() || session.redirects();
            }
            case "DB" -> {
                long database = database(call, value);
                yield (session, _) -> session.profile().database() == database;
            }
            default -> throw Errors.SYNTAX;
        };
    }

    private static Condition equal(String expected, Function<ClientProfile, String> field) {
        return (session, _) -> expected.equals(field.apply(session.profile()));
    }

    private static int readIds(NodeCall call, int first, Set<Long> into) {
        int next = first;
        do {
            into.add(Arguments.atLeast(1, call.request(), next, "client-id should be greater than 0"));
            next++;
        } while (next < call.argc() && Arguments.isInteger(call.request(), next));
        return next;
    }

    private static long seconds(NodeCall call, int argument, String option) {
        long seconds = Arguments.integer(call.request(), argument, Errors.err(option + " is not an integer or out of range"));
        if (seconds <= 0) {
            throw Errors.err(option + " should be greater than 0");
        }
        return seconds;
    }

    private static String knownUser(NodeCall call, String user) {
        if (call.session().registry().users().find(user) == null) {
            throw Errors.err("No such user '" + user + "'");
        }
        return user;
    }

    private static boolean yesOrNo(NodeCall call, int argument) {
        boolean yes = call.is(argument, "YES");
        if (!yes && !call.is(argument, "NO")) {
            throw Errors.SYNTAX;
        }
        return yes;
    }

    private static void requireLetters(String given, String known, String filter) {
        if (given.chars().anyMatch(letter -> known.indexOf(letter) < 0)) {
            throw Errors.err("Unknown " + filter + " found in the provided filter: " + given);
        }
    }

    private static long database(NodeCall call, int argument) {
        int databases = call.keyspace().numbers().countAtServer(call.database());
        String refusal = "DB number should be between 0 and " + (databases - 1);
        long database = Arguments.atLeast(0, call.request(), argument, refusal);
        if (database >= databases) {
            throw Errors.err(refusal);
        }
        return database;
    }

    /** The matching clients of the caller's server, by ascending id. A node in a cluster may have further servers. */
    List<ClientSession> select(ClientSession caller, long nowMs) {
        Condition[] all = conditions.values().toArray(Condition[]::new);
        Predicate<ClientSession> matches = session -> {
            for (Condition condition : all) {
                if (!condition.matches(session, nowMs)) {
                    return false;
                }
            }
            return session.standaloneServer() == caller.standaloneServer() && !(skipsCaller && session == caller)
                    && !excludedIds.contains(session.id());
        };
        return ids.isEmpty() ? caller.registry().matching(matches)
                : ids.stream().sorted().map(caller.registry()::find).filter(Objects::nonNull).filter(matches).toList();
    }
}
