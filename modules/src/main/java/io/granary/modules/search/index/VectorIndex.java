package io.granary.modules.search.index;

import io.granary.modules.search.query.VectorOptions;
import io.granary.modules.search.schema.VectorForm;
import io.granary.modules.search.schema.VectorForm.Algorithm;
import io.granary.modules.search.storage.BestDocuments;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.Sweep;
import io.granary.modules.search.vector.ExactDistance;
import io.granary.modules.search.vector.VectorCoding;
import io.granary.modules.search.vector.Vectors;
import io.granary.slots.command.CommandException;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The index of a VECTOR field. With HNSW it keeps only a byte for each component, and reads the exact vectors of the best documents again.
 */
final class VectorIndex implements FieldIndex<List<double[]>> {

    private final Source source;
    private final VectorForm form;
    private final Vectors vectors;
    private final IntFunction<@Nullable KeyReader> keys;

    /** @param keys opens the key of a document; null if it is gone */
    VectorIndex(VectorForm form, Source source, Vectors vectors, IntFunction<@Nullable KeyReader> keys) {
        this.source = source;
        this.form = form;
        this.vectors = vectors;
        this.keys = keys;
    }

    @Override
    public Source source() {
        return source;
    }

    @Override
    public @Nullable List<double[]> read(KeyReader key) throws InvalidFieldException {
        if (source.path() != null) {
            return key.vectors(source, form.dimension());
        }
        PackedElement bytes = key.bytes(source, form.bytes());
        return bytes == null ? null : List.of(VectorCoding.decode(form, bytes.bytes(), bytes.offset()));
    }

    @Override
    public void add(int document, List<double[]> value) {
        vectors.add(document, value);
    }

    @Override
    public void remove(int document) {
        vectors.remove(document);
    }

    @Override
    public void replace(int former, int document) {
        vectors.replace(former, document);
    }

    @Override
    public void sweep(Sweep sweep) {
        vectors.sweep(sweep);
    }

    VectorForm form() {
        return form;
    }

    /** Prepares the distances to the vector of a query. */
    Probe probe(String vector) {
        if (vector.length() != form.bytes()) {
            throw new CommandException("Error parsing vector similarity query: query vector blob size (" + vector.length()
                    + ") does not match index's expected size (" + form.bytes() + ").");
        }
        return new Probe(VectorCoding.decode(form, MemorySegment.ofArray(vector.getBytes(StandardCharsets.ISO_8859_1)), 0));
    }

    /** The vector of a query, which is compared with those of documents. */
    final class Probe {

        private final Vectors.Target target;
        private final ExactDistance exact;

        private Probe(double[] vector) {
            target = vectors.target(vector);
            exact = new ExactDistance(form, vector);
        }

        /** Whether {@link #estimate} is the exact distance. */
        boolean estimatesExactly() {
            return form.algorithm() == Algorithm.FLAT;
        }

        /** As {@link Vectors.Target#search}. */
        DocumentSet search(DocumentSet among, int wanted, VectorOptions options, BestDocuments found) {
            return target.search(among, wanted, VectorOptionCheck.effort(options, form), found);
        }

        /** The approximate distance to the nearest vector of a document; NaN if it has none. */
        double estimate(int document) {
            return target.distance(document);
        }

        /** How far {@link #estimate} may be from the distance. */
        double error(int document) {
            return target.error(document);
        }

        /** The distance to the nearest vector of a document; NaN if it has none. */
        double distance(int document) {
            double estimate = target.distance(document);
            if (estimatesExactly() || Double.isNaN(estimate)) {
                return estimate;
            }
            double nearest = Double.NaN;
            KeyReader key = keys.apply(document);
            try {
                List<double[]> read = key == null ? null : read(key);
                if (read != null) {
                    for (double[] each : read) {
                        double distance = exact.to(each);
                        nearest = distance >= nearest ? nearest : distance;
                    }
                }
            } catch (InvalidFieldException _) {
                // the key has just changed
            }
            return Double.isNaN(nearest) ? estimate : nearest;
        }

        /** The distance to a document, or NaN if it is greater than a radius. */
        double distanceWithin(double radius, int document) {
            if (!(target.distance(document) - target.error(document) <= radius)) {
                return Double.NaN;
            }
            double distance = distance(document);
            return distance <= radius ? distance : Double.NaN;
        }
    }
}
