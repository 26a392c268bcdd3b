package io.granary.node.scripting;

import io.granary.lua.syntax.FunctionBody;
import io.granary.node.scripting.CallSites.Origin;
import io.granary.node.scripting.CallSites.Site;
import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.CommandTable;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Which slots and commands a script or library may use, as far as its text shows. In doubt, it may use all. For any thread. */
final class ScriptReach {

    /** Each extent includes those before it. */
    private enum Extent { DECLARED_KEYS, KEYS_WITH_SUFFIX, ANY_KEY, WHOLE_KEYSPACE }

    /** Null if the text hides some calls. */
    private @Nullable Set<Site> sites;
    /** Computed at the first run, because a library may be loaded before the node has its commands. Each thread gets the same result. */
    private @Nullable Extent extent;
    private @Nullable Boolean adds;
    /** Whether the latest run that changed the size of the data has increased it. */
    private volatile boolean grew = true;

    /** Reads the code, before any thread runs it. */
    void read(FunctionBody code) {
        sites = CallSites.of(code);
    }

    /** Whether a request such as EVAL may need the lock of a second slot. */
    boolean mayLeaveSlot(Request request, int keys, ScriptFlags flags, CommandTable<?> table) {
        Extent known = extent;
        if (known == null) {
            known = extent(table);
            extent = known;
        }
        return switch (known) {
            case DECLARED_KEYS -> false;
            case KEYS_WITH_SUFFIX -> flags.anySlot() && !haveTags(request, keys);
            case ANY_KEY -> flags.anySlot();
            case WHOLE_KEYSPACE -> true;
        };
    }

    void noteGrowth(boolean grown) {
        if (grew != grown) {
            grew = grown;
        }
    }

    /** Whether the code may call a command that adds data, and did not remove as much in its latest run. */
    boolean mayAdd(CommandTable<?> table) {
        Boolean known = adds;
        if (known == null) {
            known = sites == null || sites.stream().anyMatch(site -> adds(table.find(site.command())));
            adds = known;
        }
        return known && grew;
    }

    private static boolean adds(@Nullable Command<?> command) {
        return command != null && (command.is(CommandFlag.DENYOOM) || command.subcommands().stream().anyMatch(ScriptReach::adds));
    }

    private static boolean haveTags(Request request, int keys) {
        for (int i = ScriptCommands.FIRST_KEY; i < ScriptCommands.FIRST_KEY + keys; i++) {
            if (!Slot.hasTag(request.bytes(), request.offset(i), request.length(i))) {
                return false;
            }
        }
        return true;
    }

    private Extent extent(CommandTable<?> table) {
        return sites == null ? Extent.WHOLE_KEYSPACE
                : sites.stream().map(site -> extent(site, table.find(site.command()))).reduce(Extent.DECLARED_KEYS, ScriptReach::wider);
    }

    private static Extent extent(Site site, @Nullable Command<?> command) {
        if (command == null) {
            return Extent.DECLARED_KEYS;
        }
        if (command.is(CommandFlag.WHOLE_KEYSPACE)) {
            return Extent.WHOLE_KEYSPACE;
        }
        // A command whose keys are in several slots is refused, so any one of its keys decides.
        Extent own = command.firstKey() > 0 ? extent(site.argument(command.firstKey()))
                : command.movableKeys() ? Extent.ANY_KEY : Extent.DECLARED_KEYS;
        return command.subcommands().stream().map(subcommand -> extent(site, subcommand)).reduce(own, ScriptReach::wider);
    }

    private static Extent extent(Origin key) {
        return key == Origin.KEY ? Extent.DECLARED_KEYS : key == Origin.KEY_WITH_SUFFIX ? Extent.KEYS_WITH_SUFFIX : Extent.ANY_KEY;
    }

    private static Extent wider(Extent one, Extent other) {
        return one.compareTo(other) >= 0 ? one : other;
    }
}
