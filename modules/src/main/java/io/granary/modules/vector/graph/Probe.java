package io.granary.modules.vector.graph;

import java.lang.foreign.MemorySegment;

/** A vector that is compared with elements. One instance takes one vector after another. */
public abstract sealed class Probe permits FloatProbe, ByteProbe, BitProbe {

    final MemorySegment memory;
    final int dimension;
    private final Metric metric;

    /** The length that the vector had before it was divided by it. */
    private float norm = 1;

    Probe(MemorySegment memory, int dimension, Metric metric) {
        this.memory = memory;
        this.dimension = dimension;
        this.metric = metric;
    }

    static Probe of(GraphHeader header, MemorySegment memory) {
        return of(header.form(), header.metric(), memory);
    }

    /** A probe for elements with a form. {@link Quantization#BIN} only has {@link Metric#COSINE}. */
    public static Probe of(GraphHeader.Form form, Metric metric, MemorySegment memory) {
        return switch (form.quantization()) {
            case NONE -> new FloatProbe(memory, form.dimension(), metric);
            case Q8 -> new ByteProbe(memory, form.dimension(), metric);
            case BIN -> new BitProbe(memory, form.dimension());
        };
    }

    /**
     * Takes a vector.
     *
     * @param unit the vector with length 1 or 0
     * @param itsNorm the length that it had before
     */
    public final void take(float[] unit, float itsNorm) {
        norm = itsNorm;
        read(unit);
    }

    /** Takes the vector of the element at an address. */
    final void take(long element) {
        norm = Element.norm(memory, element);
        read(element);
    }

    abstract void read(float[] unit);

    abstract void read(long element);

    /** The distance from the element at an address. It is never NaN. */
    public abstract float distance(long element);

    /** The distance for the checksum of {@link ChosenLinks}. Files contain that, so its rounding is part of their format. */
    float checksumDistance(long element) {
        return distance(element);
    }

    /** How far {@link #distance} may be from the distance that exact components would have. */
    public final float error(long element) {
        return metric == Metric.COSINE ? cosineError(element) : 2 * norm * Element.norm(memory, element) * cosineError(element);
    }

    /** How far the cosine of the angle may be from the exact one. */
    abstract float cosineError(long element);

    /** The distance from an element, from the cosine of the angle. */
    final float distance(float cosine, long element) {
        if (metric == Metric.COSINE) {
            return clamp(1 - cosine);
        }
        float other = Element.norm(memory, element);
        float product = norm * other * cosine;
        float distance = metric == Metric.IP ? 1 - product : Math.max(0, norm * norm + other * other - 2 * product);
        return distance <= Float.MAX_VALUE ? distance : Float.MAX_VALUE;
    }

    /** Stores the vector in an element, without its norm. */
    public abstract void store(MemorySegment into, long element);

    static float clamp(float distance) {
        // a sum that overflows may be NaN, which has no place in an order
        return distance > 0 ? Math.min(distance, 2) : distance <= 0 ? 0 : 2;
    }
}
