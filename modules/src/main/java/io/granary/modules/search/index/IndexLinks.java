package io.granary.modules.search.index;

import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.vector.GraphVectors;
import io.granary.modules.search.vector.SavedLinks;
import io.granary.slots.packed.NativeBytes;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The links between the vectors of one index. A file keeps them, so that a restarted node need not find them again. */
final class IndexLinks {

    private final String index;
    private final Map<String, GraphVectors> graphs;
    private final DocumentTable documents;
    private boolean offered;

    IndexLinks(String index, Map<String, GraphVectors> graphs, DocumentTable documents) {
        this.index = index;
        this.graphs = graphs;
        this.documents = documents;
    }

    /** Whether there are so many vectors that they need links, and none from a file were offered yet. */
    boolean areWanted() {
        return !offered && any(GraphVectors::needGraph);
    }

    /** Takes links from a file; null if there is none. */
    void restore(@Nullable SavedLinks saved, String scope) {
        offered = true;
        if (saved != null) {
            graphs.forEach((field, graph) -> graph.restore(saved, graphName(scope, field), documents::find));
        }
    }

    /** Whether some links from a file have not been taken yet. */
    boolean areArriving() {
        return any(GraphVectors::takeLinks);
    }

    /** Whether enough links have changed since they were saved. */
    boolean haveChanged() {
        return any(GraphVectors::haveNewLinks);
    }

    /**
     * Writes the links of some vectors of a field, from the first or from a later one on. Returns the next one, or {@link DocumentSet#END}.
     */
    int write(String scope, String field, int from, NativeBytes into) {
        GraphVectors graph = graphs.get(field);
        if (graph == null) {
            return DocumentSet.END;
        }
        if (from == 0) {
            graph.beginLinks(graphName(scope, field), into);
        }
        return graph.writeLinks(from, documents::key, into);
    }

    private boolean any(Predicate<GraphVectors> condition) {
        return graphs.values().stream().anyMatch(condition);
    }

    /** The name of a graph in the file; the form of its vectors follows. */
    private String graphName(String scope, String field) {
        return scope + '\n' + index + '\n' + field + '\n';
    }
}
