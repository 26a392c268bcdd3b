package io.granary.node.scripting;

import io.granary.node.scripting.FunctionLibrary.Function;
import io.granary.slots.command.Errors;
import java.util.Collection;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A set of libraries. Each function belongs to exactly one of them. Only one thread at a time may change the set, and any
 * thread may read it.
 */
final class FunctionLibraries {

    /** The approximate memory of a library beside its code, in bytes. */
    private static final long LIBRARY_BYTES = 500;

    private final Map<String, FunctionLibrary> libraries = new ConcurrentHashMap<>();

    /** The functions by their names in lower case. Two names must differ by more than upper and lower case. */
    private final Map<String, LoadedFunction> functions = new ConcurrentHashMap<>();

    private volatile long bytes;

    record LoadedFunction(FunctionLibrary library, Function function) {}

    private static String key(String function) {
        return function.toLowerCase(Locale.ROOT);
    }

    Collection<FunctionLibrary> all() {
        return libraries.values();
    }

    @Nullable FunctionLibrary find(String name) {
        return libraries.get(name);
    }

    @Nullable LoadedFunction findFunction(String name) {
        return functions.get(key(name));
    }

    int functionCount() {
        return functions.size();
    }

    /** What all libraries take on the heap, roughly. */
    long bytes() {
        return bytes;
    }

    private static long bytes(FunctionLibrary library) {
        return library.code().length() + LIBRARY_BYTES;
    }

    /** Adds a library, or replaces the one with the same name. Refuses it if another library has one of its functions. */
    void put(FunctionLibrary library) {
        for (Function function : library.functions().values()) {
            LoadedFunction present = findFunction(function.name());
            if (present != null && !present.library().name().equals(library.name())) {
                throw Errors.err("Function " + function.name() + " already exists");
            }
        }
        replace(libraries.get(library.name()), library);
    }

    /** Adds the new functions before it removes the old ones, so that a concurrent call always finds a function. */
    private void replace(@Nullable FunctionLibrary old, FunctionLibrary library) {
        libraries.put(library.name(), library);
        library.functions().values().forEach(
                function -> functions.put(key(function.name()), new LoadedFunction(library, function)));
        bytes += bytes(library);
        if (old != null) {
            forget(old);
        }
    }

    private void forget(FunctionLibrary old) {
        old.functions().keySet().forEach(
                function -> functions.computeIfPresent(key(function), (_, loaded) -> loaded.library() == old ? null : loaded));
        bytes -= bytes(old);
    }

    /** Removes a library; returns whether there was one with this name. */
    boolean remove(String name) {
        FunctionLibrary old = libraries.remove(name);
        if (old != null) {
            forget(old);
        }
        return old != null;
    }

    /**
     * Adds all libraries of another set, or none of them.
     *
     * @param replacing whether a library may replace one with the same name; if not, such a library is refused
     */
    void putAll(FunctionLibraries others, boolean replacing) {
        for (FunctionLibrary other : others.all()) {
            if (!replacing && libraries.containsKey(other.name())) {
                throw Errors.err("Library " + other.name() + " already exists");
            }
        }
        for (LoadedFunction other : others.functions.values()) {
            LoadedFunction present = findFunction(other.function().name());
            if (present != null && !others.libraries.containsKey(present.library().name())) {
                throw Errors.err("Function " + other.function().name() + " already exists");
            }
        }
        others.all().forEach(other -> replace(libraries.get(other.name()), other));
    }
}
