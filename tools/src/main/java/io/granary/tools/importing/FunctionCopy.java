package io.granary.tools.importing;

import io.granary.resp.Frame;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.Links;
import io.granary.tools.loader.SideState;
import io.granary.tools.loader.SideStateCheck;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Copies the libraries of functions of a server to all primaries of a cluster. The server keeps them. */
final class FunctionCopy {

    private record Library(String name, Frame.Bulk code) {
        String refusal(ErrorReply error) {
            return "the cluster refuses the library of functions " + name + ": " + error.getMessage();
        }
    }

    private final Connection source;
    private final Links cluster;
    private final boolean replace;
    private final List<String> copied = new ArrayList<>();

    /** @param replace whether to replace libraries of the cluster that have the same name */
    FunctionCopy(Connection source, Links cluster, boolean replace) {
        this.source = source;
        this.cluster = cluster;
        this.replace = replace;
    }

    /**
     * Copies no library unless all conflicts are left out.
     *
     * @param checks creates a check for each step
     * @param warning as for {@link SideStateCheck#require}
     */
    void run(List<Address> primaries, Supplier<SideStateCheck> checks, Consumer<String> warning) throws IOException {
        SideStateCheck conflicts = checks.get();
        List<Library> fitting = new ArrayList<>();
        for (Frame listed : libraries(warning)) {
            Library library = new Library(field(listed, "library_name").text(), (Frame.Bulk) field(listed, "library_code"));
            try {
                Address other = replace ? null : holderOfOtherCode(primaries, library);
                if (other == null) {
                    fitting.add(library);
                } else {
                    conflicts.found(SideState.FUNCTIONS, other + " has another library of functions with the name " + library.name
                            + "; --replace overwrites it");
                }
            } catch (ErrorReply refusal) {
                conflicts.found(SideState.FUNCTIONS, library.refusal(refusal));
            }
        }
        conflicts.require(warning);
        SideStateCheck refusals = checks.get();
        for (Library library : fitting) {
            try {
                for (Address primary : primaries) {
                    load(primary, library);
                }
                copied.add(library.name);
            } catch (ErrorReply refusal) {
                refusals.found(SideState.FUNCTIONS, library.refusal(refusal));
            }
        }
        refusals.require(warning);
    }

    private @Nullable Address holderOfOtherCode(List<Address> primaries, Library library) throws IOException {
        for (Address primary : primaries) {
            if (code(primary, library.name).filter(code -> !code.equals(library.code)).isPresent()) {
                return primary;
            }
        }
        return null;
    }

    /** LIBRARYNAME takes a pattern, which ignores case. */
    private Optional<Frame> code(Address primary, String name) throws IOException {
        return cluster.call(primary, "FUNCTION", "LIST", "LIBRARYNAME", name, "WITHCODE").items().stream()
                .filter(known -> field(known, "library_name").text().equals(name)).map(known -> field(known, "library_code")).findAny();
    }

    /** The libraries of the server. A server before Redis 7 has none. */
    private List<Frame> libraries(Consumer<String> warning) throws IOException {
        try {
            return source.call("FUNCTION", "LIST", "WITHCODE").items();
        } catch (ErrorReply refusal) {
            if (!refusal.says(ErrorText.UNKNOWN_COMMAND)) {
                warning.accept("the server does not tell its functions: " + refusal.getMessage());
            }
            return List.of();
        }
    }

    /** Loads a library unless the primary has it already, for example from an interrupted import. */
    private void load(Address primary, Library library) throws IOException {
        if (code(primary, library.name).filter(library.code::equals).isPresent()) {
            return;
        }
        List<Object> request = new ArrayList<>(List.of("FUNCTION", "LOAD"));
        if (replace) {
            request.add("REPLACE");
        }
        request.add(library.code.bytes());
        cluster.call(primary, request.toArray());
    }

    /** A field of a reply that consists of names and values in turn. */
    private static Frame field(Frame reply, String name) {
        Frame value = Replies.map(reply).get(name);
        if (value == null) {
            throw new IllegalArgumentException("a library without " + name);
        }
        return value;
    }

    /** The names of the libraries that the cluster has now. */
    List<String> copied() {
        return copied;
    }
}
