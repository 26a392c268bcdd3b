package io.granary.node.dispatch;

import io.granary.node.acl.AclLog;
import io.granary.node.acl.AclLog.Context;
import io.granary.node.acl.Denial;
import io.granary.node.acl.PermissionCheck;
import io.granary.node.acl.UserRules;
import io.granary.node.acl.Visibility;
import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.client.ClientText;
import io.granary.node.system.Clock;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Errors;
import io.granary.slots.command.KeyRights;
import io.granary.slots.command.NameFilter;
import io.granary.slots.keyspace.DatabaseNumbers;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether the user of a client may run a command, and logs denials for ACL LOG. Each event loop has its own instance.
 * The stream of a primary may run every command.
 */
final class Permissions {

    private final DatabaseNumbers numbers;
    private final CommandTable<?> table;
    private final Clock clock;
    private final PermissionCheck check = new PermissionCheck();

    Permissions(DatabaseNumbers numbers, CommandTable<?> table, Clock clock) {
        this.numbers = numbers;
        this.table = table;
        this.clock = clock;
    }

    /** The number of the selected database, as the client knows it. */
    private int database(Caller caller) {
        return numbers.forClients(caller.database());
    }

    private int databases(Caller caller) {
        return numbers.countAtServer(caller.database());
    }

    /** Whether the request is denied. For the default user with its full rights this is one comparison. */
    boolean deny(Caller caller, Command<?> command, Request request) {
        UserRules rules = caller.user().rules();
        return !rules.unrestricted() && !caller.trusted()
                && check.denial(rules, command, request, database(caller), databases(caller)) != null;
    }

    /** What to answer to a request that is denied; null if it is allowed. */
    @Nullable CommandException refusal(Caller caller, Command<?> command, Request request) {
        Denial denial = noted(caller, command, request, caller.transaction().open() ? Context.MULTI : Context.TOPLEVEL);
        return denial == null ? null : new CommandException("NOPERM " + denial.message(caller.user().name(), command));
    }

    /** The error of EXEC for a queued command that the user may no longer run; null if it is allowed. */
    @Nullable CommandException refusalInExec(Caller caller, Command<?> command, Request request) {
        Denial denial = noted(caller, command, request, Context.MULTI);
        return denial == null ? null : new CommandException(
                "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This command is no"
                        + " longer allowed for the following reason: " + switch (denial.reason()) {
                            case KEY -> "no permission to touch the specified keys";
                            case DATABASE -> "no permission to access the database";
                            case CHANNEL -> "no permission to access one of the channels used as arguments";
                            default -> "no permission to execute the command or subcommand";
                        });
    }

    /** The error that a script gets for a command that its client may not run; null if it is allowed. */
    @Nullable CommandException refusalInScript(Caller caller, Command<?> command, Request request) {
        Denial denial = noted(caller, command, request, Context.LUA);
        return denial == null ? null : Errors.err(
                "ACL failure in script: " + denial.message(caller.user().name(), command));
    }

    private @Nullable Denial noted(Caller caller, Command<?> command, Request request, Context context) {
        UserRules rules = caller.user().rules();
        Denial denial = caller.trusted() ? null : check.denial(rules, command, request, database(caller), databases(caller));
        if (denial != null) {
            log(caller, denial.reason(), context, denial.object(command, request));
        }
        return denial;
    }

    /** Adds a denial to ACL LOG. */
    void log(Caller caller, Denial.Reason reason, Context context, String object) {
        if (caller instanceof ClientSession session) {
            String name = object.substring(0, Math.min(object.length(), Denial.NAME_BYTES_MAX));
            session.registry().users().log().add(
                    new AclLog.Event(reason, context, name, caller.user().name()), ClientText.of(session), clock.unixMs());
        }
    }

    /** The names of one kind that a request may show or change. */
    NameFilter names(Caller caller, Request request, Function<Visibility, NameFilter> kind) {
        return namesIn(database(caller), caller, request, kind);
    }

    /** As {@link #names}, in the database that clients select with this number. */
    NameFilter namesIn(int number, Caller caller, Request request, Function<Visibility, NameFilter> kind) {
        UserRules rules = caller.user().rules();
        return rules.unrestricted() || caller.trusted() ? NameFilter.ALL
                : kind.apply(check.visibility(rules, table.find(request), request, number, databases(caller)));
    }

    /** Whether the user may run the request on what all users share. */
    boolean allowShared(Caller caller, Request request) {
        return caller.trusted()
                || check.allowsShared(caller.user().rules(), table.find(request), request, database(caller), databases(caller));
    }

    /** Whether the user may run the request in another database than the selected one. */
    boolean allowIn(int database, Caller caller, Request request) {
        UserRules rules = caller.user().rules();
        return caller.trusted()
                || check.denial(rules, table.find(request), request, numbers.forClients(database), databases(caller)) == null;
    }

    /** Whether the user may run the command in a database, and read every key there besides. */
    boolean allowWithAllKeysIn(int database, Caller caller, Request request) {
        return caller.trusted()
                || check.allowsWithAllKeys(
                        caller.user().rules(), table.find(request), request, numbers.forClients(database), databases(caller));
    }

    /** The rights of a request that has no call, because a replica passes it on. */
    KeyRights rights(Caller caller, Request request) {
        return new KeyRights() {
            @Override
            public NameFilter readableKeys() {
                return names(caller, request, Visibility::readableKeys);
            }

            @Override
            public NameFilter queryableKeys() {
                return names(caller, request, Visibility::queryableKeys);
            }

            @Override
            public NameFilter writableKeys() {
                return names(caller, request, Visibility::writableKeys);
            }

            @Override
            public CommandException denied(String name, String kind) {
                log(caller, Denial.Reason.KEY, Context.TOPLEVEL, name);
                return KeyRights.refusal(kind);
            }
        };
    }
}
