package io.granary.node.keymigration;

import static io.granary.slots.command.CommandFlag.WRITE;

import io.granary.node.dispatch.NodeCall;
import io.granary.resp.Request;
import io.granary.slots.command.AclCategory;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeyOption;
import io.granary.slots.command.KeySpec;
import io.granary.slots.command.KeyVisitor;
import io.granary.slots.keyspace.DatabaseNumbers;
import io.granary.slots.keyspace.SlotStore;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** MIGRATE: parses the arguments, and blocks the client until the transfer is complete. */
public final class MigrateCommand {

    static final String NO_KEY = "NOKEY";

    private static final int KEY = 3;
    private static final int OPTIONS = 6;
    private static final long DEFAULT_TIMEOUT_MS = 1000;
    private static final KeyOption KEYS = new KeyOption(List.of("KEYS"), List.of("AUTH"), List.of("AUTH2"));

    private final Transfers transfers;

    public MigrateCommand(Transfers transfers) {
        this.transfers = transfers;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.GENERIC, Command.of("MIGRATE",
                        "host port:integer <key | \"\"> destination-db:integer timeout:integer [COPY] [REPLACE] "
                                + "[[AUTH password] | [AUTH2 username password]] [KEYS key [key ...]]", this::migrate)
                .doc("2.6.0", "As DUMP and DEL here and RESTORE there, and O(N) to send N bytes.",
                        "Moves keys to another server.")
                .flags(WRITE)
                .keySpec(KeySpec.range(KEY, 0, 1, KeyFlag.RW, KeyFlag.ACCESS, KeyFlag.DELETE))
                .keySpec(KeySpec.behind("KEYS", -2, -1, KeyFlag.RW, KeyFlag.ACCESS, KeyFlag.DELETE, KeyFlag.INCOMPLETE))
                .keyFinder(MigrateCommand::findKeys)
                .categories(AclCategory.KEYSPACE, AclCategory.DANGEROUS)
                .tips("nondeterministic_output")
                .history("3.0.0", "Added the `COPY` and `REPLACE` options.")
                .history("3.0.6", "Added the `KEYS` option.")
                .history("4.0.7", "Added the `AUTH` option.")
                .history("6.0.0", "Added the `AUTH2` option."));
    }

    private static int findKeys(Request request, KeyVisitor visitor) {
        int listed = KEYS.first(request, OPTIONS);
        if (listed > 0 && request.length(KEY) > 0) {
            return -1;
        }
        int first = listed > 0 ? listed : KEY;
        int end = listed > 0 ? request.count() : KEY + 1;
        for (int i = first; i < end; i++) {
            visitor.visit(i, KeyFlag.RW.bit() | KeyFlag.ACCESS.bit() | KeyFlag.DELETE.bit());
        }
        return end - first;
    }

    /** The options after the five required arguments. */
    private static final class Options {

        private boolean copy;
        private boolean replace;
        private @Nullable String user;
        private @Nullable String password;
        private final BitSet keys = new BitSet();

        Options(NodeCall call) {
            for (int i = OPTIONS; i < call.argc(); i++) {
                int more = call.argc() - 1 - i;
                if (call.is(i, "COPY")) {
                    copy = true;
                } else if (call.is(i, "REPLACE")) {
                    replace = true;
                } else if (call.is(i, "AUTH") && more > 0) {
                    password = call.request().toText(++i);
                } else if (call.is(i, "AUTH2") && more > 1) {
                    user = call.request().toText(++i);
                    password = call.request().toText(++i);
                } else if (call.is(i, "KEYS")) {
                    break;
                } else {
                    throw Errors.SYNTAX;
                }
            }
            if (findKeys(call.request(), (key, _) -> keys.set(key)) < 0) {
                throw Errors.err("When using MIGRATE KEYS option, the key argument must be set to the empty string");
            }
        }
    }

    private void migrate(NodeCall call) {
        Options options = new Options(call);
        long timeoutMs = call.integerArg(5);
        long database = call.integerArg(4);
        if (call.inTransaction()) {
            throw Errors.err("MIGRATE is not possible inside a transaction here: no slot waits for another server");
        }
        List<byte[]> keys = new ArrayList<>();
        for (int i = options.keys.nextSetBit(0); i >= 0; i = options.keys.nextSetBit(i + 1)) {
            if (call.lookupRead(i) != SlotStore.NONE || isOpenQueue(call, call.store(), i)) {
                keys.add(HeapRoom.copy(call.request(), i));
            }
        }
        Transfer selected = new Transfer(
                call.request().toText(1), port(call), call.session().database(), database, call.store().slot(), keys,
                timeoutMs <= 0 ? DEFAULT_TIMEOUT_MS : timeoutMs, options.copy, options.replace, options.user,
                options.password);
        List<Transfer> others = database == 0 && selected.database() == 0 && !options.copy && transfers.movesSlot(selected.slot())
                ? ofOtherDatabases(call, options, selected) : List.of();
        if (keys.isEmpty() && others.isEmpty()) {
            call.reply().status(NO_KEY);
        } else {
            transfers.begin(call.session(), selected, others);
        }
    }

    /**
     * The keys of the same names in the other databases of the cluster. Tools such as redis-cli know only database 0, and the other keys
     * would be lost with the slot.
     */
    private static List<Transfer> ofOtherDatabases(NodeCall call, Options options, Transfer selected) {
        DatabaseNumbers numbers = call.keyspace().numbers();
        List<Transfer> others = new ArrayList<>();
        for (SlotStore store : call.keyspace().stores(selected.slot())) {
            if (store.database() != 0 && numbers.areDistributed(store.database())) {
                List<byte[]> keys = options.keys.stream()
                        .filter(i -> store.find(call.request().toBytes(i)) != SlotStore.NONE || isOpenQueue(call, store, i))
                        .mapToObj(call.request()::toBytes).toList();
                if (!keys.isEmpty()) {
                    call.requireRightsIn(store.database());
                    others.add(selected.of(store.database(), numbers.forClients(store.database()), keys));
                }
            }
        }
        return others;
    }

    private static boolean isOpenQueue(NodeCall call, SlotStore store, int argument) {
        Request request = call.request();
        return call.keyspace().deliveries().isOpen(store, request.bytes().asSlice(request.offset(argument), request.length(argument)));
    }

    /** Parses the port like atoi: a text that is not a port leads to no server. */
    private static int port(NodeCall call) {
        String digits = call.request().toText(2).replaceFirst("^\\s*([0-9]{1,5}).*$", "$1");
        return digits.matches("[0-9]{1,5}") ? Integer.parseInt(digits) : 0;
    }
}
