package io.granary.node.scripting;

import io.granary.lua.LuaString;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.JavaHeap;
import io.granary.slots.memory.AllocationGate;
import java.util.LinkedHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The scripts that the node knows by their SHA1. Scripts of SCRIPT LOAD stay until SCRIPT FLUSH. Scripts of EVAL are evicted
 * when there are too many, the least recently used ones first. For any thread.
 *
 * <p>A parsed script takes nine times as much memory as its text. So the heap has only the scripts that were used last. If another
 * loaded script is used, its text is parsed again.
 */
public final class ScriptCache {

    /** The highest number of scripts from EVAL, as in Redis. */
    private static final int EVALUATED_MAX = 500;

    /** The highest total length of the scripts from SCRIPT LOAD. Redis has no limit, but no program needs so many scripts. */
    private static final long LOADED_BYTES_MAX = 1L << 30;

    private static final int SCRIPT_BYTES = 300;
    private static final long BYTES_PER_CHARACTER = 9;

    private final ScriptTexts loaded = new ScriptTexts();
    private final ScriptMemory memory;
    private final Parsed parsed;
    private final Parsed evaluated;
    private long evaluatedBytesMax = Long.MAX_VALUE;
    private long evicted;

    /** Parsed scripts on the heap, the least recently used one first. */
    private static final class Parsed {

        private final LinkedHashMap<String, Script> scripts = new LinkedHashMap<>(16, 0.75f, true);
        private final int scriptsMax;
        private final long bytesMax;
        private long bytes;

        Parsed(int scriptsMax, long bytesMax) {
            this.scriptsMax = scriptsMax;
            this.bytesMax = bytesMax;
        }

        /** Adds a script, and removes others if there are too many. Returns how many were removed. */
        int add(Script script) {
            if (scripts.put(script.name(), script) == null) {
                bytes += bytes(script);
            }
            return shrinkTo(bytesMax);
        }

        int shrinkTo(long limit) {
            int removed = 0;
            while (scripts.size() > scriptsMax || bytes > limit) {
                bytes -= bytes(scripts.pollFirstEntry().getValue());
                removed++;
            }
            return removed;
        }

        void remove(String name) {
            Script script = scripts.remove(name);
            bytes -= script == null ? 0 : bytes(script);
        }

        void clear() {
            scripts.clear();
            bytes = 0;
        }

        /** The memory of a script: its text and the parsed code. The factor was measured. */
        private static long bytes(Script script) {
            return SCRIPT_BYTES + BYTES_PER_CHARACTER * script.text().length();
        }
    }

    /** @param bytesMax what all parsed scripts may take on the heap */
    ScriptCache(long bytesMax, ScriptMemory memory) {
        this.memory = memory;
        parsed = new Parsed(Integer.MAX_VALUE, bytesMax / 2);
        evaluated = new Parsed(EVALUATED_MAX, bytesMax / 2);
    }

    /** The script with this SHA1, or null. */
    @Nullable Script find(String name) {
        byte[] text;
        synchronized (this) {
            Script script = parsed.scripts.get(name);
            if (script == null) {
                script = evaluated.scripts.get(name);
            }
            if (script != null) {
                return script;
            }
            text = ScriptCommands.isSha1(name) ? loaded.find(name) : null;
        }
        return text == null ? null : again(Script.of(name, LuaString.of(text), memory));
    }

    private synchronized Script again(Script script) {
        if (loaded.contains(script.name())) {
            parsed.add(script);
        }
        return script;
    }

    /** Keeps a script that EVAL has run. */
    synchronized void addEvaluated(Script script) {
        evicted += evaluated.add(script) + evaluated.shrinkTo(evaluatedBytesMax);
    }

    /** Sets a further limit for the scripts of EVAL: {@code maxmemory-scripts}. 0 removes it. */
    synchronized void limitEvaluated(long bytesMax) {
        evaluatedBytesMax = bytesMax == 0 ? Long.MAX_VALUE : bytesMax;
        evicted += evaluated.shrinkTo(evaluatedBytesMax);
    }

    /** Keeps a script until SCRIPT FLUSH. */
    synchronized void load(Script script) {
        if (!loaded.contains(script.name())) {
            if (loaded.bytes() + script.text().length() > LOADED_BYTES_MAX) {
                throw Errors.err("loaded scripts may take " + LOADED_BYTES_MAX + " bytes. SCRIPT FLUSH forgets all of them");
            }
            // a few scripts work under any pressure, because workers need them to drain a queue
            if (loaded.bytes() > 2 * AllocationGate.LARGE_BYTES && JavaHeap.exceedsBudget(AllocationGate.LARGE_BYTES, false)) {
                throw Errors.BEYOND_LIMIT;
            }
            loaded.add(script.name(), script.text().bytes());
            evaluated.remove(script.name());
            parsed.add(script);
        }
    }

    /** Keeps the text of a script until SCRIPT FLUSH. It was parsed by another node, and is parsed here when it is used. */
    synchronized void keep(String name, byte[] text) {
        if (!loaded.contains(name) && loaded.bytes() + text.length <= LOADED_BYTES_MAX) {
            loaded.add(name, text);
            evaluated.remove(name);
        }
    }

    /** Visits the texts of all scripts until one visit returns false. Returns whether all were visited. */
    synchronized boolean forEachText(Predicate<byte[]> visitor) {
        return loaded.forEach(visitor) && evaluated.scripts.values().stream().allMatch(script -> visitor.test(script.text().bytes()));
    }

    /** Whether SCRIPT LOAD has loaded the script with this SHA1. */
    synchronized boolean isLoaded(String name) {
        return loaded.contains(name);
    }

    /** Whether there is a script with this name, which any client may have made up. */
    synchronized boolean knows(String name) {
        return evaluated.scripts.containsKey(name) || (ScriptCommands.isSha1(name) && loaded.contains(name));
    }

    synchronized void clear() {
        loaded.clear();
        parsed.clear();
        evaluated.clear();
    }

    /** How many scripts there are. */
    synchronized int size() {
        return loaded.size() + evaluated.scripts.size();
    }

    /** The number of evicted scripts of EVAL. */
    synchronized long evicted() {
        return evicted;
    }

    /** What all scripts take, roughly. */
    synchronized long bytes() {
        return loaded.bytes() + parsed.bytes + evaluated.bytes;
    }
}
