package io.granary.node.commands;

import static io.granary.node.client.ReplyFields.field;
import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.node.acl.AclFile;
import io.granary.node.acl.BadRuleException;
import io.granary.node.acl.PasswordHash;
import io.granary.node.acl.Role;
import io.granary.node.acl.Selector;
import io.granary.node.acl.User;
import io.granary.node.acl.UserRules;
import io.granary.node.acl.Users;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.node.shared.SharedUsers;
import io.granary.persistence.disk.DiskReason;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Body;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The subcommands of ACL that show and change users and roles. */
public final class AclCommands {

    private static final CommandException NO_FILE = Errors.err(
            "This Redis instance is not configured to use an ACL file. You may want to specify users via the ACL SETUSER command"
                    + " and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to store users"
                    + " in the Redis configuration.");
    private static final String ACL_SINCE = "6.0.0";
    private static final String ROLES_SINCE = "Valkey 9.2.0";
    private static final String[] ON_ALL_NODES = {"request_policy:all_nodes", "response_policy:all_succeeded"};

    private final Users users;
    private final SharedUsers changes;
    private final @Nullable AclFile file;
    private final NodeLog log;

    /**
     * Creates the commands.
     *
     * @param changes changes the users
     * @param file the file of {@code aclfile}, or null
     */
    public AclCommands(Users users, SharedUsers changes, @Nullable AclFile file, NodeLog log) {
        this.users = users;
        this.changes = changes;
        this.file = file;
        this.log = log;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.SERVER,
                Command.<NodeCall>container("ACL")
                        .doc(ACL_SINCE, "Depends on subcommand.", "A container for commands about users and their rights."),
                row("ACL DELROLE", "rolename [rolename ...]", this::deleteRoles)
                        .doc(ROLES_SINCE, "O(N) for each role, with N the number of users.", "Deletes roles that no user holds.")
                        .tips(ON_ALL_NODES),
                row("ACL DELUSER", "username [username ...]", this::delete)
                        .doc(ACL_SINCE, "O(1) for each user and connection.", "Deletes users and ends their connections.")
                        .tips(ON_ALL_NODES),
                row("ACL DIGEST", "", this::digest)
                        .doc(ROLES_SINCE, "O(N) with N the number of rules.", "Returns a fingerprint of all users and roles."),
                row("ACL GETROLE", "rolename", this::describeRole)
                        .doc(ROLES_SINCE, "O(N) with N the number of users.", "Returns the rules and the users of a role."),
                row("ACL GETUSER", "username", this::describe)
                        .doc(ACL_SINCE, "O(N) with N the number of rules of the user.", "Returns the rules of a user.")
                        .history("6.2.0", "Added Pub/Sub channel patterns.")
                        .history("7.0.0", "Added selectors. Key and channel patterns are shown as rules."),
                row("ACL LIST", "", call -> write(call.reply(), users.lines()))
                        .doc(ACL_SINCE, "O(N) with N the number of users.", "Returns all roles and users as lines of an ACL file."),
                row("ACL LOAD", "", this::load)
                        .doc(ACL_SINCE, "O(N) with N the number of users.", "Replaces all users by those of the ACL file."),
                row("ACL ROLES", "", call -> write(call.reply(), users.roles().keySet()))
                        .doc(ROLES_SINCE, "O(N) with N the number of users and roles.", "Returns the names of all roles."),
                row("ACL SAVE", "", this::save)
                        .doc(ACL_SINCE, "O(N) with N the number of users.", "Writes all users into the ACL file.")
                        .tips(ON_ALL_NODES),
                row("ACL SETROLE", "rolename [rule [rule ...]]", this::setRole)
                        .doc(ROLES_SINCE, "O(N) with N the number of rules and users.", "Creates a role or changes the rules of one.")
                        .tips(ON_ALL_NODES),
                row("ACL SETUSER", "username [rule [rule ...]]", this::set)
                        .doc(ACL_SINCE, "O(N) with N the number of rules.", "Creates a user or changes the rules of one.")
                        .history("6.2.0", "Added Pub/Sub channel patterns.")
                        .history("7.0.0", "Added selectors and key patterns that allow only to read or to write.")
                        .tips(ON_ALL_NODES),
                row("ACL USERS", "", call -> write(call.reply(), users.all().stream().map(User::name).toList()))
                        .doc(ACL_SINCE, "O(N) with N the number of users.", "Returns the names of all users."));
    }

    private static Command<NodeCall> row(String name, String synopsis, Body<NodeCall> body) {
        return Command.of(name, synopsis, body).flags(ADMIN, NOSCRIPT, LOADING, STALE);
    }

    private void set(NodeCall call) {
        String name = call.request().toText(2);
        if (!Users.isName(name)) {
            throw Errors.err("Usernames can't contain spaces or null characters");
        }
        try {
            changes.set(call, name, Arguments.texts(call.request(), 3));
        } catch (BadRuleException refusal) {
            throw Errors.err(refusal.answer("SETUSER"));
        }
        call.reply().ok();
    }

    private void delete(NodeCall call) {
        List<String> names = Arguments.texts(call.request(), 2);
        if (names.contains(Users.DEFAULT)) {
            throw Errors.err("The 'default' user cannot be removed");
        }
        call.reply().integer(changes.delete(call, names));
    }

    private void setRole(NodeCall call) {
        String name = call.request().toText(2);
        String nameError = Role.nameError(name);
        if (nameError != null) {
            throw Errors.err(nameError);
        }
        try {
            changes.setRole(call, name, Arguments.texts(call.request(), 3));
        } catch (BadRuleException refusal) {
            throw Errors.err(refusal.answer("SETROLE"));
        }
        call.reply().ok();
    }

    private void deleteRoles(NodeCall call) {
        call.reply().integer(changes.deleteRoles(call, Arguments.texts(call.request(), 2)));
    }

    private void digest(NodeCall call) {
        call.reply().bulk(PasswordHash.of(String.join("\n", users.lines())));
    }

    private static void write(ReplyWriter reply, Collection<String> texts) {
        reply.array(texts.size());
        texts.forEach(reply::bulk);
    }

    private void describe(NodeCall call) {
        ReplyWriter reply = call.reply();
        User user = users.find(call.request().toText(2));
        if (user == null) {
            reply.nullBulk();
            return;
        }
        UserRules rules = user.rules();
        List<String> roles = rules.roleNames();
        // Redis 7.4 has no rules for databases and roles, and no fields for them
        reply.map(6 + (rules.ownSelectors().getFirst().databases() == null ? 0 : 1) + (roles.isEmpty() ? 0 : 1));
        reply.bulk("flags");
        reply.set(rules.flags().size());
        rules.flags().forEach(reply::bulk);
        reply.bulk("passwords");
        write(reply, rules.passwords());
        describe(reply, rules.ownSelectors(), false);
        if (!roles.isEmpty()) {
            reply.bulk("roles");
            write(reply, roles);
        }
    }

    private void describeRole(NodeCall call) {
        ReplyWriter reply = call.reply();
        Role role = users.roles().get(call.request().toText(2));
        if (role == null) {
            reply.nullBulk();
            return;
        }
        reply.map(6);
        describe(reply, role.selectors(), true);
        reply.bulk("users");
        write(reply, users.holders(role.name()));
    }

    /** @param alwaysDatabases whether selectors without a rule for databases have that field too */
    private static void describe(ReplyWriter reply, List<Selector> selectors, boolean alwaysDatabases) {
        describe(reply, selectors.getFirst(), alwaysDatabases);
        reply.bulk("selectors");
        reply.array(selectors.size() - 1);
        for (Selector selector : selectors.subList(1, selectors.size())) {
            reply.map(alwaysDatabases || selector.databases() != null ? 4 : 3);
            describe(reply, selector, alwaysDatabases);
        }
    }

    private static void describe(ReplyWriter reply, Selector selector, boolean alwaysDatabases) {
        field(reply, "commands", selector.commandsText());
        field(reply, "keys", selector.keysText());
        field(reply, "channels", selector.channelsText());
        if (alwaysDatabases || selector.databases() != null) {
            field(reply, "databases", selector.databasesText());
        }
    }

    private AclFile requireFile() {
        if (file == null) {
            throw NO_FILE;
        }
        return file;
    }

    private void load(NodeCall call) {
        String errors = changes.load(call, requireFile());
        if (!errors.isEmpty()) {
            throw Errors.err(errors);
        }
        users.tellRulesWithoutEffect(log::warning);
        call.reply().ok();
    }

    private void save(NodeCall call) {
        AclFile target = requireFile();
        try {
            target.save();
        } catch (IOException failure) {
            log.warning("Writing ACL file for ACL SAVE: " + DiskReason.of(failure));
            throw Errors.err("There was an error trying to save the ACLs. Please check the server logs for more information");
        }
        call.reply().ok();
    }
}
