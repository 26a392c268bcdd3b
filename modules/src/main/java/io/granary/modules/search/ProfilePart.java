package io.granary.modules.search;

import io.granary.modules.search.index.Index;
import io.granary.modules.search.query.Matching;
import io.granary.modules.search.query.ParsedQuery;
import io.granary.modules.search.query.Query;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/**
 * A part of a query in the reply of FT.PROFILE.
 *
 * @param documents how many documents it finds
 * @param parts the parts of which it consists
 */
record ProfilePart(String type, long documents, List<ProfilePart> parts) {

    private static final int PARTS_MAX = 100;
    /** A part between two nodes: its type, its documents, and the number of its parts. */
    private static final int ENTRIES = 3;

    /** @param limited whether the reply names only the whole query */
    static ProfilePart of(ParsedQuery query, Index index, DocumentSet within, boolean limited) {
        return of(query.filter(), query.matching(), index, within, new int[] {limited ? 1 : PARTS_MAX});
    }

    /** @param left how many parts the reply may still name */
    private static ProfilePart of(Query query, Matching matching, Index index, DocumentSet within, int[] left) {
        left[0]--;
        List<? extends Query> children = left[0] > 0 ? query.parts() : List.of();
        long documents = index.find(new ParsedQuery(query, null, matching), within, null).documents().count();
        return new ProfilePart(type(query), documents, children.stream().map(part -> of(part, matching, index, within, left)).toList());
    }

    private static String type(Query query) {
        return switch (query) {
            case Query.All _ -> "WILDCARD";
            case Query.None _ -> "EMPTY";
            case Query.Word _ -> "TEXT";
            case Query.Phrase _, Query.And _ -> "INTERSECT";
            case Query.Or _ -> "UNION";
            case Query.Not _ -> "NOT";
            case Query.Optional _ -> "OPTIONAL";
            case Query.Weighted _ -> "WEIGHTED";
            case Query.Tags _ -> "TAG";
            case Query.NumericRange _ -> "NUMERIC";
            case Query.GeoRadius _ -> "GEO";
            case Query.ShapeRelation _ -> "GEOSHAPE";
            case Query.VectorRange _ -> "VECTOR";
            case Query.Missing _ -> "MISSING";
        };
    }

    void write(ReplyWriter reply) {
        reply.map(parts.isEmpty() ? 2 : 3);
        reply.status("Type");
        reply.status(type);
        reply.status("Counter");
        reply.integer(documents);
        if (!parts.isEmpty()) {
            reply.status("Child iterators");
            reply.array(parts.size());
            parts.forEach(part -> part.write(reply));
        }
    }

    // -- between nodes: a flat list, because a query may be deeper than the replies of nodes

    void writeFlat(ReplyWriter reply) {
        reply.array((long) ENTRIES * count());
        addTo(reply);
    }

    private int count() {
        return 1 + parts.stream().mapToInt(ProfilePart::count).sum();
    }

    private void addTo(ReplyWriter reply) {
        reply.bulk(type);
        reply.integer(documents);
        reply.integer(parts.size());
        parts.forEach(part -> part.addTo(reply));
    }

    /** The sum of what several nodes have sent for the same query. */
    static ProfilePart sum(List<Frame> nodes) {
        return nodes.stream().map(node -> read(new ArrayDeque<>(node.items()))).reduce(ProfilePart::plus).orElseThrow();
    }

    private static ProfilePart read(Queue<Frame> entries) {
        if (entries.size() < ENTRIES) {
            throw ValueFrames.malformed();
        }
        String type = entries.remove().text();
        long documents = ValueFrames.number(entries.remove());
        List<ProfilePart> parts = new ArrayList<>();
        for (long left = ValueFrames.number(entries.remove()); left > 0; left--) {
            parts.add(read(entries));
        }
        return new ProfilePart(type, documents, parts);
    }

    private ProfilePart plus(ProfilePart other) {
        List<ProfilePart> sums = new ArrayList<>();
        for (int i = 0; i < Math.min(parts.size(), other.parts.size()); i++) {
            sums.add(parts.get(i).plus(other.parts.get(i)));
        }
        return new ProfilePart(type, documents + other.documents, sums);
    }
}
