package io.granary.tools.loader;

import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.loader.TargetNodes.Place;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Compares the libraries of functions of a source with those of all primaries of a cluster, and copies them. The source keeps them. */
public final class FunctionCopy {

    private record Library(String name, Frame.Bulk code, List<String> functions) {

        static Library of(Frame listed) {
            return new Library(field(listed, "library_name").text(), (Frame.Bulk) field(listed, "library_code"),
                    field(listed, "functions").items().stream().map(function -> field(function, "name").text()).toList());
        }

        private static Frame field(Frame reply, String name) {
            Frame value = Replies.map(reply).get(name);
            if (value == null) {
                throw new IllegalArgumentException("a library without " + name);
            }
            return value;
        }
    }

    private final TargetNodes target;
    private final boolean replace;
    private final Map<Address, List<Library>> present = new LinkedHashMap<>();
    private final Map<String, Library> fitting = new LinkedHashMap<>();
    private final Set<String> replaced = new LinkedHashSet<>();
    /** Why the libraries of a primary are unknown; null if all are known. */
    private @Nullable String unlisted;

    /**
     * Reads the libraries of the cluster.
     *
     * @param replace whether to replace libraries of the cluster that have the same name
     */
    public FunctionCopy(TargetNodes target, boolean replace) throws IOException {
        this.target = target;
        this.replace = replace;
        for (NodeReport primary : target.survey().primaries()) {
            try (Connection connection = open(primary.address())) {
                present.put(primary.address(), libraries(connection));
            } catch (ErrorReply refusal) {
                unlisted = primary.address() + " does not list its libraries of functions: " + refusal.getMessage();
            }
        }
    }

    private Connection open(Address primary) throws IOException {
        return target.open(new Place(primary, new TargetDatabase(TargetDatabase.CLUSTER, 0)));
    }

    private static List<Library> libraries(Connection server) throws IOException {
        return server.call("FUNCTION", "LIST", "WITHCODE").items().stream().map(Library::of).toList();
    }

    /** Reports the libraries of a server that cannot move. It changes nothing. */
    public void check(Connection source, InfoText info, SideStateCheck check) throws IOException {
        if (check.isCopiedByNodes() && unlisted == null && present.values().stream().allMatch(List::isEmpty)) {
            // a replication stream has the libraries, whatever the user may read
            return;
        }
        List<Library> libraries;
        try {
            libraries = libraries(source);
        } catch (ErrorReply refusal) {
            // a server before Redis 7 has no libraries
            if (!refusal.says(ErrorText.UNKNOWN_COMMAND)) {
                hidden("the old server does not list its libraries of functions: " + refusal.getMessage(), check);
            }
            return;
        }
        if (hidesLibraries(source, info)) {
            hidden("the old server hides libraries of functions from a user without ~* and +pttl", check);
        }
        for (Library library : libraries) {
            String conflict = unlisted != null ? unlisted : conflict(library, libraries, check.isCopiedByNodes());
            if (conflict == null) {
                fitting.put(library.name, library);
            } else {
                check.found(SideState.FUNCTIONS, conflict);
            }
        }
    }

    /** Granary omits a library without an error if its name matches no key pattern of the user. */
    private static boolean hidesLibraries(Connection source, InfoText info) throws IOException {
        return !info.text("granary_version").isEmpty()
                && source.callAll(List.<Object[]>of(new Object[] {"PTTL", UUID.randomUUID().toString()})).getFirst()
                        instanceof ErrorFrame error && error.code().equals("NOPERM");
    }

    private void hidden(String text, SideStateCheck check) {
        if (replace && check.isCopiedByNodes()) {
            check.warn(text + ". They replace the libraries of the same names");
        } else {
            check.found(SideState.FUNCTIONS, text);
        }
    }

    /** Why a library cannot be loaded; null if it can. */
    private @Nullable String conflict(Library library, List<Library> ofSource, boolean follows) {
        for (Map.Entry<Address, List<Library>> primary : present.entrySet()) {
            for (Library other : primary.getValue()) {
                if (other.name.equals(library.name)) {
                    if (other.code.equals(library.code)) {
                        continue;
                    }
                    if (!replace) {
                        return primary.getKey() + " has another library of functions with the name " + library.name
                                + (follows ? "; FUNCTION DELETE removes it there" : "; --replace overwrites it");
                    }
                    replaced.add(library.name);
                } else if (follows || !replace || ofSource.stream().noneMatch(each -> each.name.equals(other.name))) {
                    // all libraries share one namespace, which ignores case
                    for (String function : library.functions) {
                        if (other.functions.stream().anyMatch(function::equalsIgnoreCase)) {
                            return primary.getKey() + " has the function " + function + " in the library " + other.name
                                    + ", so it refuses the library " + library.name;
                        }
                    }
                }
            }
        }
        return null;
    }

    /** The names of the checked libraries that replace other code. */
    public Set<String> replaced() {
        return replaced;
    }

    /**
     * Loads the libraries that have passed the {@link #check}, and returns their names.
     *
     * @param refusals gets the libraries that a primary refuses
     */
    public List<String> copy(SideStateCheck refusals) throws IOException {
        List<String> copied = new ArrayList<>();
        for (Library library : fitting.values()) {
            try {
                load(library);
                copied.add(library.name);
            } catch (ErrorReply refusal) {
                refusals.found(SideState.FUNCTIONS,
                        "the cluster refuses the library of functions " + library.name + ": " + refusal.getMessage());
            }
        }
        return copied;
    }

    /** A primary may have the library already, from an interrupted copy or from another primary that shares its functions. */
    private void load(Library library) throws IOException {
        for (Address primary : present.keySet()) {
            try (Connection connection = open(primary)) {
                try {
                    connection.call(replace ? new Object[] {"FUNCTION", "LOAD", "REPLACE", library.code.bytes()}
                            : new Object[] {"FUNCTION", "LOAD", library.code.bytes()});
                } catch (ErrorReply refusal) {
                    if (libraries(connection).stream().noneMatch(known -> known.code.equals(library.code))) {
                        throw refusal;
                    }
                }
            }
        }
    }
}
