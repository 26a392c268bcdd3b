package io.granary.tools.backup;

import io.granary.persistence.rdb.LimitField;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.packed.NativeBytes;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.StopSign;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Sends the keys of an RDB to the owners of their slots, and its functions to all primaries. */
final class KeySender implements RdbVisitor, AutoCloseable {

    /** The node and the database that receive a key. */
    private record Destination(NodeReport owner, int database) {}

    /** Ends the reading of a file because another one has failed. It is no reason to tell the operator. */
    static final class GivenUp extends IOException {
        private static final long serialVersionUID = 1;
    }

    private final NodeReport[] owners;
    private final KeyChoice choice;
    private final RepeatedNames names;
    private final LibraryLoader libraries;
    private final Access access;
    private final PresentKeys present;
    private final Refusals refusals;
    private final MemoryCheck memory;
    private final StopSign stop;
    private final LongConsumer sent;
    private final Map<Destination, Outbox> outboxes = new LinkedHashMap<>();
    private final Set<Destination> missing = new HashSet<>();
    private final Set<Integer> standaloneServers = new HashSet<>();
    private final long nowMs = System.currentTimeMillis();
    private long expired;
    /** The name in the RDB of the key that was read last; null if it is not restored. */
    private byte @Nullable [] latest;

    /**
     * @param owners the owner of each slot
     * @param names has visited the RDB
     * @param refusals gets the keys that a node does not take
     * @param sent called repeatedly with the number of keys written
     */
    KeySender(
            NodeReport[] owners, KeyChoice choice, RepeatedNames names, LibraryLoader libraries, Access access, PresentKeys present,
            Refusals refusals, MemoryCheck memory, StopSign stop, LongConsumer sent) {
        this.libraries = libraries;
        this.owners = owners;
        this.choice = choice;
        this.names = names;
        this.access = access;
        this.present = present;
        this.refusals = refusals;
        this.memory = memory;
        this.stop = stop;
        this.sent = sent;
    }

    @Override
    public void value(RdbEntry entry) throws IOException {
        latest = null;
        if (stop.isSet()) {
            throw new GivenUp();
        }
        boolean misplaced = names.isMisplaced(entry);
        byte[] former = entry.key().toArray();
        if (!choice.contains(entry.database(), former)) {
            return;
        }
        if (entry.expiryMs() != RdbEntry.NONE && entry.expiryMs() <= nowMs) {
            expired++;
            return;
        }
        byte[] key = misplaced ? names.newName(choice.renamed(former)) : choice.renamed(former);
        int database = choice.database(entry.database());
        Outbox outbox = outbox(database, key);
        if (outbox == null) {
            refusals.add(key, "the cluster has no database " + database + " (cluster-databases); a standalone server has 16 databases");
            return;
        }
        choice.adapt(entry.value());
        outbox.add(key, entry);
        sendIfFull(outbox);
        latest = former;
    }

    @Override
    public boolean skipsDamaged(RdbEntry entry, String reason) {
        latest = null;
        if (choice.contains(entry.database(), entry.key().toArray())) {
            refusals.add(entry.key().toArray(), reason);
        }
        return true;
    }

    @Override
    public void lacks(String clause) {
        refusals.lacking("a file " + clause);
    }

    /** The limit of a collection follows the key in the RDB. */
    @Override
    public void auxiliary(String name, NativeBytes value) throws IOException {
        LimitField field = name.equals(LimitField.NAME) ? LimitField.of(value) : null;
        if (field == null) {
            return;
        }
        byte[] former = Arrays.copyOfRange(value.toArray(), (int) field.keyOffset(), (int) value.length());
        if (Arrays.equals(former, latest)) {
            byte[] key = choice.renamed(former);
            Outbox outbox = outbox(choice.database(field.database()), key);
            if (outbox != null) {
                outbox.add(key, field.limit());
                sendIfFull(outbox);
            }
        }
    }

    private void sendIfFull(Outbox outbox) throws IOException {
        if (outbox.isFull()) {
            sent.accept(outbox.send());
        }
    }

    @Override
    public void function(NativeBytes code) throws IOException {
        if (choice.includesFunctions()) {
            libraries.load(code.toArray());
        }
    }

    /** Returns null if the owner of the key does not have the database. */
    private @Nullable Outbox outbox(int database, byte[] key) throws IOException {
        Destination destination = new Destination(owners[KeyChoice.slot(database, key)], database);
        Outbox outbox = outboxes.get(destination);
        if (outbox == null && !missing.contains(destination)) {
            Connection connection = Connection.open(destination.owner().address(), access);
            try {
                if (select(connection, destination)) {
                    outbox = new Outbox(connection, destination.owner(), KeyChoice.forClients(database), present, refusals, memory);
                    outboxes.put(destination, outbox);
                } else {
                    missing.add(destination);
                }
            } finally {
                if (outbox == null) {
                    connection.close();
                }
            }
        }
        return outbox;
    }

    private boolean select(Connection connection, Destination destination) throws IOException {
        if (StandaloneDatabases.isInFile(destination.database())) {
            int server = StandaloneDatabases.serverOf(StandaloneDatabases.fromFile(destination.database()));
            try {
                connection.useStandaloneServer(server, access);
                connection.call("SELECT", KeyChoice.forClients(destination.database()));
            } catch (ErrorReply refused) {
                throw new IOException("the backup has keys of a standalone server, and node " + destination.owner().address()
                        + " does not serve it: " + refused.getMessage(), refused);
            }
            standaloneServers.add(server);
            return true;
        }
        try {
            return destination.database() == 0 || connection.call("SELECT", destination.database()) != null;
        } catch (ErrorReply refused) {
            if (!refused.says(ErrorText.NO_SUCH_DATABASE)) {
                throw new IOException("node " + destination.owner().address() + ": " + refused.getMessage(), refused);
            }
            return false;
        }
    }

    /** Sends all waiting commands. */
    void flush() throws IOException {
        for (Outbox outbox : outboxes.values()) {
            sent.accept(outbox.send());
        }
    }

    /** The standalone servers that have got keys, counted from 0. */
    Set<Integer> standaloneServers() {
        return standaloneServers;
    }

    long expired() {
        return expired;
    }

    @Override
    public void close() throws IOException {
        for (Outbox outbox : outboxes.values()) {
            outbox.close();
        }
    }
}
