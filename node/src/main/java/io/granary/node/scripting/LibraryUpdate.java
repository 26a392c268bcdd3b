package io.granary.node.scripting;

import io.granary.lua.LuaString;
import io.granary.node.changes.UnitLog;
import io.granary.node.condition.OwnChanges;
import io.granary.node.log.NodeLog;
import io.granary.node.scripting.FunctionLibraries.LoadedFunction;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.Keyspace;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Gives this primary the libraries of functions that its cluster has, and tells its replicas. The code is loaded before any lock is
 * taken. If two libraries have a function of the same name, the one that was changed later stays, on all nodes.
 */
public final class LibraryUpdate {

    /** How often to look whether a pause of writes has ended. */
    private static final long PAUSE_POLL_MS = 5;

    private final Functions functions;
    private final Keyspace keyspace;
    private final UnitLog log;
    private final OwnChanges changes;
    private final NodeLog nodeLog;
    private final List<String> refusals = new CopyOnWriteArrayList<>();

    /**
     * A library that a cluster has or has deleted.
     *
     * @param code null if the library was deleted
     */
    public record Wanted(String name, byte @Nullable [] code) {}

    public LibraryUpdate(Functions functions, Keyspace keyspace, UnitLog log, OwnChanges changes, NodeLog nodeLog) {
        this.functions = functions;
        this.keyspace = keyspace;
        this.log = log;
        this.changes = changes;
        this.nodeLog = nodeLog;
    }

    /**
     * Changes the libraries. Libraries that are not named stay, unless they have a function of a named one. Not for an event loop.
     *
     * @param latestFirst the named libraries, the latest change first
     * @param valid asked with all locks held; nothing changes if it returns false
     * @param changed gets the names of the libraries that have changed, before a client can change them again
     * @return false if the libraries must be computed again
     */
    public boolean run(List<Wanted> latestFirst, BooleanSupplier valid, Consumer<Set<String>> changed) throws InterruptedException {
        refusals.clear();
        if (latestFirst.stream().allMatch(this::isDone)) {
            return true;
        }
        FunctionLibraries loaded = new FunctionLibraries();
        List<String> removed = new ArrayList<>();
        for (Wanted wanted : latestFirst) {
            if (wanted.code() == null || !load(wanted.name(), wanted.code(), loaded)) {
                removed.add(wanted.name());
            }
        }
        while (!changes.begin()) {
            Thread.sleep(PAUSE_POLL_MS);
        }
        try {
            keyspace.lockAll();
            try {
                if (!valid.getAsBoolean()) {
                    return false;
                }
                changed.accept(replace(loaded, removed));
                return true;
            } finally {
                keyspace.unlockAll();
            }
        } finally {
            changes.end();
            log.wake();
        }
    }

    /** The libraries of the last update that this node cannot load, as causes of problems. */
    public List<String> refusals() {
        return refusals;
    }

    private boolean isDone(Wanted wanted) {
        FunctionLibrary present = functions.current().find(wanted.name());
        return present == null ? wanted.code() == null : Arrays.equals(present.code().bytes(), wanted.code());
    }

    /** Adds a library to those that will stay. Returns false if a later one has one of its functions. */
    private boolean load(String name, byte[] code, FunctionLibraries loaded) {
        FunctionLibrary present = functions.current().find(name);
        FunctionLibrary library;
        if (present != null && Arrays.equals(present.code().bytes(), code)) {
            library = present;
        } else {
            try {
                library = functions.load(LuaString.of(code), loaded, false, LoadTime.UNLIMITED);
            } catch (CommandException refusal) {
                nodeLog.warning("The shared library '" + name + "' cannot be loaded on this node: " + refusal.text());
                refusals.add("cannot load the shared library '" + name + "' (" + refusal.text() + ")");
                return true;
            }
        }
        try {
            loaded.put(library);
            return true;
        } catch (CommandException conflict) {
            nodeLog.warning("The shared library '" + name + "' is not used, because a later library has one of its functions: "
                    + conflict.text());
            return false;
        }
    }

    private Set<String> replace(FunctionLibraries loaded, List<String> removed) {
        Set<String> changed = new LinkedHashSet<>();
        for (String name : removed) {
            remove(name, changed);
        }
        for (FunctionLibrary library : loaded.all()) {
            FunctionLibrary present = functions.current().find(library.name());
            if (present == null || !present.code().equals(library.code())) {
                if (library.level() != FeatureLevel.REDIS) {
                    // the cluster already has the library, so a replica that cannot load it is disconnected
                    log.require(library.level(), true);
                }
                library.functions().keySet().forEach(function -> makeRoom(function, library.name(), changed));
                functions.current().put(library);
                changed.add(library.name());
                tell(library.code().bytes(), "LOAD", "REPLACE");
            }
        }
        return changed;
    }

    /** Removes another library that has a function of this name. */
    private void makeRoom(String function, String library, Set<String> changed) {
        LoadedFunction present = functions.current().findFunction(function);
        if (present != null && !present.library().name().equals(library)) {
            nodeLog.warning("Removing the library '" + present.library().name() + "', because the shared library '" + library
                    + "' has a function with the name '" + function + "', too");
            remove(present.library().name(), changed);
        }
    }

    private void remove(String name, Set<String> changed) {
        if (functions.current().remove(name)) {
            changed.add(name);
            tell(LuaString.of(name).bytes(), "DELETE");
        }
    }

    private void tell(byte[] last, String... words) {
        if (log.active()) {
            try (Effects effects = new Effects()) {
                effects.request(Effects.NO_DATABASE, words.length + 2).arg("FUNCTION");
                for (String word : words) {
                    effects.arg(word);
                }
                effects.argCopy(MemorySegment.ofArray(last), 0, last.length);
                log.append(effects);
            }
        }
    }
}
