package io.granary.node.commands;

import io.granary.node.client.ClientProfile;
import io.granary.node.client.ClientSession;
import io.granary.node.client.ClientText;
import io.granary.node.client.ClientType;
import io.granary.node.dispatch.NodeCall;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;

/** Selects the clients of CLIENT KILL and CLIENT LIST by the options of Redis and Valkey 9. All conditions have to match. */
final class ClientFilter {

    /** The flags that CLIENT LIST of Redis and Valkey can show. */
    private static final String FLAGS = "AbBcdeEgIiklMNOPrRStTuUx";
    private static final String NOT = "NOT-";

    /** A condition that a client has to meet. */
    private interface Condition {
        boolean matches(ClientSession session, long nowMs);
    }

    private final List<Condition> conditions = new ArrayList<>();
    private boolean skipsCaller;

    private ClientFilter(boolean skipsCaller) {
        this.skipsCaller = skipsCaller;
    }

    /** The old form of CLIENT KILL, with an address and nothing else. */
    static ClientFilter ofAddress(String address) {
        ClientFilter filter = new ClientFilter(false);
        filter.addText(address, ClientProfile::address, false);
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
        switch (negated ? option.substring(NOT.length()) : option) {
            case "ID" -> {
                return readIds(call, value, negated);
            }
            case "TYPE" -> {
                ClientType type = ClientCommands.clientType(call, value);
                add((session, _) -> type == ClientType.of(session), negated);
            }
            case "USER" -> addText(knownUser(call, call.request().toText(value)), ClientProfile::user, negated);
            case "ADDR" -> addText(call.request().toText(value), ClientProfile::address, negated);
            case "LADDR" -> addText(call.request().toText(value), ClientProfile::localAddress, negated);
            case "IP" -> addText(call.request().toText(value), ClientFilter::ip, negated);
            case "NAME" -> addText(call.request().toText(value), ClientProfile::name, negated);
            case "LIB-NAME" -> addText(call.request().toText(value), ClientProfile::libraryName, negated);
            case "LIB-VER" -> addText(call.request().toText(value), ClientProfile::libraryVersion, negated);
            case "FLAGS" -> {
                String flags = flags(call, value);
                add((session, _) -> flags.chars().allMatch(flag -> ClientText.flags(session).indexOf(flag) >= 0), negated);
            }
            case "CAPA" -> {
                String capabilities = call.request().toText(value);
                if (!capabilities.equals("r")) {
                    throw Errors.err("Unknown capa found in the provided filter: " + capabilities);
                }
                add((session, _) -> session.redirects(), negated);
            }
            case "DB" -> {
                long database = database(call, value);
                add((session, _) -> session.profile().database() == database, negated);
            }
            default -> readAge(call, option, value);
        }
        return value + 1;
    }

    /** Reads the options that have no opposite. */
    private void readAge(NodeCall call, String option, int value) {
        switch (option) {
            case "MAXAGE" -> {
                long seconds = positive(call, value, "maxage is not an integer or out of range", "maxage should be greater than 0");
                add((session, nowMs) -> (nowMs - session.profile().createdMs()) / 1000 >= seconds, false);
            }
            case "IDLE" -> {
                long seconds = positive(call, value, "idle is not an integer or out of range", "idle should be greater than 0");
                add((session, nowMs) -> (nowMs - session.profile().lastActiveMs()) / 1000 >= seconds, false);
            }
            case "SKIPME" -> skipsCaller = yesOrNo(call, value);
            default -> throw Errors.SYNTAX;
        }
    }

    private void add(Condition condition, boolean negated) {
        conditions.add(negated ? (session, nowMs) -> !condition.matches(session, nowMs) : condition);
    }

    private void addText(String expected, Function<ClientProfile, String> field, boolean negated) {
        add((session, _) -> expected.equals(field.apply(session.profile())), negated);
    }

    private int readIds(NodeCall call, int first, boolean negated) {
        Set<Long> ids = new HashSet<>();
        int next = first;
        do {
            ids.add(positive(call, next, "client-id should be greater than 0", "client-id should be greater than 0"));
            next++;
        } while (next < call.argc() && Arguments.isInteger(call.request(), next));
        add((session, _) -> ids.contains(session.id()), negated);
        return next;
    }

    private static long positive(NodeCall call, int argument, String notANumber, String notPositive) {
        long value;
        try {
            value = call.integerArg(argument);
        } catch (CommandException _) {
            throw Errors.err(notANumber);
        }
        if (value <= 0) {
            throw Errors.err(notPositive);
        }
        return value;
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

    private static String flags(NodeCall call, int argument) {
        String flags = call.request().toText(argument);
        if (flags.isEmpty() || flags.chars().anyMatch(flag -> FLAGS.indexOf(flag) < 0)) {
            throw Errors.err("Unknown flags found in the provided filter: " + flags);
        }
        return flags;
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

    private static String ip(ClientProfile profile) {
        String address = profile.address();
        int colon = address.lastIndexOf(':');
        String ip = colon < 0 ? address : address.substring(0, colon);
        return ip.startsWith("[") && ip.endsWith("]") ? ip.substring(1, ip.length() - 1) : ip;
    }

    boolean matches(ClientSession session, ClientSession caller, long nowMs) {
        return !(skipsCaller && session == caller) && conditions.stream().allMatch(each -> each.matches(session, nowMs));
    }
}
