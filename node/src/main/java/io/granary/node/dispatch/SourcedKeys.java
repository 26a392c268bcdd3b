package io.granary.node.dispatch;

import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.keyspace.SlotStore;
import java.util.List;

/** The keys that come from databases and web services, as the code that runs commands sees them. The lock of the slot is held. */
public interface SourcedKeys {

    /** Whether a command may have a key of a source or of its queue. Only such a command has to be prepared. This needs no lock. */
    boolean concern(Command<?> command, Request request, int database);

    /**
     * Prepares a command of a client. Returns false if the client has to wait until a key is loaded: it is suspended then, and its
     * request is decoded again afterwards.
     *
     * @param first whether no reply of an earlier request waits to be sent
     * @throws io.granary.slots.command.CommandException if a key cannot be loaded, or may not change now
     */
    boolean prepare(
            ClientSession session, Command<?> command, Request request, SlotStore store, long nowMs, boolean first);

    /**
     * Prepares a command inside EXEC or a script, which cannot wait.
     *
     * @throws io.granary.slots.command.CommandException if the command would change a part of a value that is not loaded
     */
    void prepareInside(Caller caller, Command<?> command, Request request, SlotStore store, long nowMs);

    /**
     * Prepares a command that changes the whole keyspace.
     *
     * @param database the database that the client has selected
     * @throws io.granary.slots.command.CommandException if it would delete changes that have to be written to a source
     */
    void prepareAll(Command<?> command, int database);

    /**
     * Notes that a command has changed or deleted a key. Returns whether the change is written to the key's source.
     *
     * @param inside whether the command is part of an EXEC or a script
     */
    boolean noteChange(Caller caller, boolean inside, SlotStore store, Request request, int keyArg);

    /** Notes a change that a client has made before: it comes from the primary of this node or from a file. */
    void noteRepeated(Request request, int keyArg);

    /**
     * Adds changed keys to the queues of their sources. The changes of the queues are a part of the client's command.
     *
     * @param commands runs commands in database 0
     */
    void enqueue(Caller caller, Command<?> command, List<byte[]> keys, int slot, InternalCommands commands);

    /**
     * Keeps the reply to a command whose changes the source has to confirm first.
     *
     * @param reply has only the reply to this command
     */
    void awaitSource(ClientSession session, ReplyBuffer reply, int term);
}
