package io.granary.node.scripting;

import io.granary.lua.LuaString;
import io.granary.lua.library.cjson.JsonSettings;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.snapshot.FunctionStore;
import io.granary.node.system.Clock;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.keyspace.HeapLimit;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The functions of a node. The set of libraries changes while the locks of all slots are held, so that snapshots and the
 * replication log contain the same set. Any thread may read it.
 */
public final class Functions implements FunctionStore {

    /** Four times the stack of an event loop, because calls need more room until the JVM has compiled their code. */
    private static final long DEEP_STACK_BYTES = 256L << 20;

    private final Executor deepStack;
    private final Clock clock;
    private final NodeLog log;
    private final ScriptMemory memory = new ScriptMemory();
    private final JsonSettings json = new JsonSettings();
    private volatile FunctionLibraries current = new FunctionLibraries();

    public Functions(NodeThreads threads, Clock clock, NodeLog log) {
        this.deepStack = threads.withStack("load-library", DEEP_STACK_BYTES);
        this.clock = clock;
        this.log = log;
    }

    /** The heap that functions share with the scripts of EVAL. */
    ScriptMemory memory() {
        return memory;
    }

    FunctionLibraries current() {
        return current;
    }

    /** Removes all libraries. All locks are held, also for the following changes. */
    void clear() {
        current = new FunctionLibraries();
    }

    /** Puts other libraries in the place of the current ones. */
    void replace(FunctionLibraries libraries) {
        requireRoom(libraries.bytes());
        current = libraries;
    }

    /** Refuses further libraries if all libraries together would take too much memory. */
    void requireRoom(long bytes) {
        HeapRoom.requireWithin(HeapLimit.LIBRARIES, bytes);
    }

    /** Creates an interpreter for functions, for one thread. */
    FunctionEngine newEngine() {
        return new FunctionEngine(clock, memory, json, log);
    }

    /**
     * Loads a library without adding it.
     *
     * @param beside the set to which the library will be added
     * @param replacing whether it may replace a library with the same name
     * @throws CommandException with the reason if it cannot be loaded
     */
    FunctionLibrary load(LuaString code, FunctionLibraries beside, boolean replacing, LoadTime time) {
        String name = FunctionLibrary.name(code);
        if (!replacing && beside.find(name) != null) {
            throw Errors.err("Library '" + name + "' already exists");
        }
        HeapRoom.requireWithin(HeapLimit.LIBRARY, code.length());
        requireRoom(beside.bytes() + code.length());
        FunctionRegistration registered = time == LoadTime.UNLIMITED ? loadAccepted(code) : newEngine().load(code, time);
        return new FunctionLibrary(name, code, registered.functions(), registered.reach(), registered.level(), new ConcurrentHashMap<>());
    }

    /** Runs code that a node has accepted. It has run on an event loop there, so it may need more stack than this thread has. */
    private FunctionRegistration loadAccepted(LuaString code) {
        try {
            return newEngine().load(code, LoadTime.UNLIMITED);
        } catch (CommandException refusal) {
            if (!refusal.text().contains("stack overflow")) {
                throw refusal;
            }
        }
        try {
            return CompletableFuture.supplyAsync(() -> newEngine().load(code, LoadTime.UNLIMITED), deepStack).join();
        } catch (CompletionException failure) {
            throw failure.getCause() instanceof CommandException refusal ? refusal : failure;
        }
    }

    /** Loads a set of libraries from their codes. */
    FunctionLibraries loadAll(List<byte[]> codes, LoadTime time) {
        FunctionLibraries libraries = new FunctionLibraries();
        for (byte[] code : codes) {
            libraries.put(load(LuaString.of(code), libraries, false, time));
        }
        return libraries;
    }

    /** The names of the libraries. */
    public List<String> names() {
        return current.all().stream().map(FunctionLibrary::name).toList();
    }

    /** The code of a library, or null if there is none of that name. */
    public byte @Nullable [] code(String name) {
        FunctionLibrary library = current.find(name);
        return library == null ? null : library.code().bytes();
    }

    /** Refuses a replica that cannot load one of the libraries. The code of the error tells it to try again later. */
    public void requireLoadable(FeatureLevel ofReplica) {
        for (FunctionLibrary library : current.all()) {
            if (!ofReplica.includes(library.level())) {
                throw new CommandException("NOMASTERLINK This master has functions that need feature level " + library.level().number()
                        + ", such as the library '" + library.name() + "'. Upgrade the replica");
            }
        }
    }

    // -- saved and loaded with the data

    @Override
    public List<byte[]> codes() {
        return current.all().stream().map(library -> library.code().bytes()).toList();
    }

    @Override
    public long codeBytesMax() {
        return HeapLimit.LIBRARY.bytes();
    }

    @Override
    public Loading load() {
        return new LoadingLibraries();
    }

    private final class LoadingLibraries implements Loading {

        private final FunctionLibraries loaded = new FunctionLibraries();

        @Override
        public void add(byte[] code) throws IOException {
            try {
                loaded.put(load(LuaString.of(code), loaded, false, LoadTime.UNLIMITED));
            } catch (CommandException refusal) {
                throw new IOException("a library of functions cannot be loaded: " + refusal.text(), refusal);
            }
        }

        @Override
        public void swapIn() {
            current = loaded;
        }

        @Override
        public void mergeIn(boolean replacing) throws IOException {
            try {
                requireRoom(current.bytes() + loaded.bytes());
                current.putAll(loaded, replacing);
            } catch (CommandException refusal) {
                throw new IOException("the functions cannot be added: " + refusal.text(), refusal);
            }
        }
    }
}
