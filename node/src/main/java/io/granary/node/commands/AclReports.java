package io.granary.node.commands;

import static io.granary.node.client.ReplyFields.field;
import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.node.acl.AclLog;
import io.granary.node.acl.Denial;
import io.granary.node.acl.PermissionCheck;
import io.granary.node.acl.User;
import io.granary.node.acl.Users;
import io.granary.node.dispatch.NodeCall;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.AclCategory;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HelpText;
import io.granary.slots.command.Reach;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;

/** The subcommands of ACL that tell what is allowed and what was denied, and the one that makes passwords. */
public final class AclReports {

    private static final HelpText HELP = new HelpText(
            "CAT [<category>]",
            "    List all commands that belong to <category>, or all command categories",
            "    when no category is specified.",
            "DELROLE <rolename> [<rolename> ...]",
            "    Delete a list of roles.",
            "DELUSER <username> [<username> ...]",
            "    Delete a list of users.",
            "DIGEST",
            "    Return a fingerprint of all users and roles.",
            "DRYRUN <username> <command> [<arg> ...]",
            "    Returns whether the user can execute the given command without executing the command.",
            "GETROLE <rolename>",
            "    Get the role's details.",
            "GETUSER <username>",
            "    Get the user's details.",
            "GENPASS [<bits>]",
            "    Generate a secure 256-bit user password. The optional `bits` argument can",
            "    be used to specify a different size.",
            "LIST",
            "    Show users details in config file format.",
            "LOAD",
            "    Reload users from the ACL file.",
            "LOG [<count> | RESET]",
            "    Show the ACL log entries.",
            "ROLES",
            "    List all the registered role names.",
            "SAVE",
            "    Save the current config to the ACL file.",
            "SETROLE <rolename> [<attribute> ...]",
            "    Create or modify a role with the specified attributes.",
            "SETUSER <username> <attribute> [<attribute> ...]",
            "    Create or modify a user with the specified attributes.",
            "USERS",
            "    List all the registered usernames.",
            "WHOAMI",
            "    Return the current connection username.");

    private static final String ACL_SINCE = "6.0.0";
    private static final int PASSWORD_BITS = 256;
    private static final int PASSWORD_BITS_MAX = 4096;
    private static final int BITS_PER_DIGIT = 4;
    private static final int LOG_ENTRIES = 10;

    private final Users users;
    private final AclLog log;
    private final Supplier<CommandTable<NodeCall>> table;
    private final SecureRandom random = new SecureRandom();

    public AclReports(Users users, AclLog log, Supplier<CommandTable<NodeCall>> table) {
        this.users = users;
        this.log = log;
        this.table = table;
    }

    /** The rows beside those of {@link AclCommands}, which has the one of ACL itself. */
    public List<Command<NodeCall>> table() {
        return Command.family(Group.SERVER,
                Command.of("ACL CAT", "[category]", this::categories)
                        .reach(Reach.REQUEST)
                        .doc(ACL_SINCE, "O(1), since categories and commands are fixed.",
                                "Lists the categories, or the commands of one.")
                        .flags(NOSCRIPT, LOADING, STALE),
                Command.of("ACL DRYRUN", "username command [arg [arg ...]]", this::dryRun)
                        .doc("7.0.0", "O(1).", "Tells whether a user may run a command, without running it.")
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE),
                Command.of("ACL GENPASS", "[bits]", this::password)
                        .reach(Reach.REQUEST)
                        .doc(ACL_SINCE, "O(1)", "Returns a random password.")
                        .flags(NOSCRIPT, LOADING, STALE),
                Command.of("ACL HELP", "", (NodeCall call) -> HELP.write(call.request(), call.reply()))
                        .doc(ACL_SINCE, "O(1)", "Returns helpful text about the different subcommands.")
                        .flags(LOADING, STALE),
                Command.of("ACL LOG", "[count | RESET]", this::log)
                        .doc(ACL_SINCE, "O(N) with N the number of entries shown.", "Lists the latest denials.")
                        .history("7.2.0", "Added entry ID, timestamp created, and timestamp last updated.")
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE),
                Command.of("ACL WHOAMI", "", (NodeCall call) -> call.reply().bulk(call.session().user().name()))
                        .reach(Reach.REQUEST)
                        .doc(ACL_SINCE, "O(1)", "Returns the user of the connection.")
                        .flags(NOSCRIPT, LOADING, STALE));
    }

    private void categories(NodeCall call) {
        requireAtMost(3, call);
        if (call.argc() == 2) {
            call.reply().array(AclCategory.values().length);
            for (AclCategory category : AclCategory.values()) {
                call.reply().bulk(category.text());
            }
            return;
        }
        AclCategory category = AclCategory.named(call.request().toText(2));
        if (category == null) {
            throw Errors.err("Unknown category '" + call.request().toText(2, 128) + "'");
        }
        List<Command<NodeCall>> commands = table.get().declared().stream()
                .filter(command -> (command.categoryBits() & category.bit()) != 0).toList();
        call.reply().array(commands.size());
        commands.forEach(command -> call.reply().bulk(command.fullName()));
    }

    private static void requireAtMost(int arguments, NodeCall call) {
        if (call.argc() > arguments) {
            throw Errors.subcommandSyntax(call.request());
        }
    }

    private void dryRun(NodeCall call) {
        User user = users.find(call.request().toText(2));
        if (user == null) {
            throw Errors.err("User '" + call.request().toText(2) + "' not found");
        }
        Request request = call.request().from(3);
        Command<NodeCall> command = table.get().find(request);
        if (command == null) {
            throw Errors.err("Command '" + request.toText(0) + "' not found");
        }
        if (!command.accepts(request.count())) {
            throw Errors.wrongArity(command);
        }
        Denial denial = new PermissionCheck().denial(
                user.rules(), command, request, call.keyspace().numbers().forClients(call.database()),
                call.keyspace().numbers().countAtServer(call.database()));
        if (denial == null) {
            call.reply().ok();
        } else {
            call.reply().bulk(denial.explanation(user.name(), command, request));
        }
    }

    private void password(NodeCall call) {
        requireAtMost(3, call);
        long bits = call.argc() == 2 ? PASSWORD_BITS : call.integerArg(2);
        if (bits <= 0 || bits > PASSWORD_BITS_MAX) {
            throw Errors.err("ACL GENPASS argument must be the number of bits for the output password, a positive number up to "
                    + PASSWORD_BITS_MAX);
        }
        int digits = (int) Math.ceilDiv(bits, BITS_PER_DIGIT);
        byte[] bytes = new byte[Math.ceilDiv(digits, 2)];
        random.nextBytes(bytes);
        call.reply().bulk(HexFormat.of().formatHex(bytes).substring(0, digits));
    }

    private void log(NodeCall call) {
        requireAtMost(3, call);
        if (call.argc() == 3 && call.is(2, "RESET")) {
            log.clear();
            call.reply().ok();
            return;
        }
        List<AclLog.Entry> entries = log.newest(call.argc() == 2 ? LOG_ENTRIES : call.integerArg(2));
        call.reply().array(entries.size());
        entries.forEach(entry -> write(entry, call.reply(), call.nowMs()));
    }

    private static void write(AclLog.Entry entry, ReplyWriter reply, long nowMs) {
        reply.map(10);
        field(reply, "count", entry.count());
        field(reply, "reason", entry.event().reason().text());
        field(reply, "context", entry.event().context().text());
        field(reply, "object", entry.event().object());
        field(reply, "username", entry.event().user());
        reply.bulk("age-seconds");
        reply.dbl((nowMs - entry.updatedMs()) / 1000.0);
        field(reply, "client-info", entry.client());
        field(reply, "entry-id", entry.id());
        field(reply, "timestamp-created", entry.createdMs());
        field(reply, "timestamp-last-updated", entry.updatedMs());
    }
}
