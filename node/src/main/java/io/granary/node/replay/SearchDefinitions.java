package io.granary.node.replay;

import io.granary.resp.Request;
import java.util.Locale;
import java.util.Set;

/**
 * The commands with which a redis-server with the search module repeats the definitions of its indexes in its replication stream and in
 * its append-only file. They change no key, so a node that does not have them can leave them out. All other commands of a module may
 * change keys.
 */
public final class SearchDefinitions {

    private static final int NAME_BYTES_MAX = 20;
    private static final int SHOWN_CHARS_MAX = 128;

    /** In a cluster, each name begins with another underscore. */
    private static final Set<String> ADDING = Set.of("FT.CREATE", "FT._CREATEIFNX", "FT._RESTOREIFNX", "FT.ALTER", "FT._ALTERIFNX",
            "FT.ALIASADD", "FT._ALIASADDIFNX", "FT.ALIASUPDATE", "FT.DICTADD", "FT.SYNUPDATE");
    private static final Set<String> REMOVING = Set.of("FT.ALIASDEL", "FT._ALIASDELIFX", "FT.DICTDEL");
    /** These also delete the keys of the index, unless they have the option {@link #WITHOUT_KEYS}. */
    private static final Set<String> DROPPING = Set.of("FT.DROP", "FT.DROPINDEX", "FT._DROPIFX", "FT._DROPINDEXIFX");
    private static final String WITHOUT_KEYS = "_FORCEKEEPDOCS";

    private SearchDefinitions() {}

    /** Whether the request only changes definitions. */
    public static boolean contain(Request request) {
        String name = name(request);
        return ADDING.contains(name) || REMOVING.contains(name)
                || (DROPPING.contains(name) && request.count() > 2 && request.is(2, WITHOUT_KEYS));
    }

    /** The definition that is lost if the request is left out, for the log, or an empty text. */
    public static String lost(Request request) {
        String name = name(request);
        return ADDING.contains(name) && request.count() > 1
                ? name + " " + request.toText(1, SHOWN_CHARS_MAX).replaceAll("[^ -~]", "?") : "";
    }

    private static String name(Request request) {
        if (request.length(0) > NAME_BYTES_MAX) {
            return "";
        }
        String name = request.toText(0).toUpperCase(Locale.ROOT);
        return name.startsWith("_") ? name.substring(1) : name;
    }
}
