package io.granary.modules.search.vector;

import io.granary.modules.search.schema.VectorForm;
import io.granary.modules.search.schema.VectorForm.Component;
import io.granary.modules.vector.graph.Metric;

/**
 * The distance from one vector to others in the heap. It is the one that {@link FlatVectors} computes, to the last digit. As in Redis, each
 * step is rounded to a float unless the field has FLOAT64, because this decides the order of vectors that are almost equally near.
 */
public final class ExactDistance {

    private final VectorForm form;
    private final boolean subtracts;
    private final double[] vector;

    public ExactDistance(VectorForm form, double[] vector) {
        this.form = form;
        subtracts = form.metric() == Metric.L2;
        this.vector = measured(form, vector);
    }

    /** A number with the precision of a field. */
    static double rounded(VectorForm form, double number) {
        return form.component() == Component.FLOAT64 ? number : (float) number;
    }

    /** The form of a vector in which distances are computed. For COSINE it has the length 1. */
    static double[] measured(VectorForm form, double[] vector) {
        if (form.metric() != Metric.COSINE) {
            return vector;
        }
        double[] unit = new double[vector.length];
        double squares = 0;
        for (int i = 0; i < unit.length; i++) {
            unit[i] = rounded(form, vector[i]);
            squares += unit[i] * unit[i];
        }
        double length = rounded(form, Math.sqrt(squares));
        if (length > 0) {
            for (int i = 0; i < unit.length; i++) {
                unit[i] /= length;
            }
        }
        return unit;
    }

    public double to(double[] other) {
        double[] measured = measured(form, other);
        double sum = form.component() == Component.FLOAT64 ? sumOfDoubles(measured) : sumOfFloats(measured);
        return subtracts ? sum : rounded(form, 1 - sum);
    }

    private double sumOfDoubles(double[] other) {
        double sum = 0;
        for (int i = 0; i < vector.length; i++) {
            sum += subtracts ? (vector[i] - other[i]) * (vector[i] - other[i]) : vector[i] * other[i];
        }
        return sum;
    }

    /** Several sums let the processor work on several terms at once. */
    private float sumOfFloats(double[] other) {
        float a = 0;
        float b = 0;
        float c = 0;
        float d = 0;
        int i = 0;
        for (; i < vector.length - 3; i += 4) {
            a += term(other, i);
            b += term(other, i + 1);
            c += term(other, i + 2);
            d += term(other, i + 3);
        }
        float sum = a + b + c + d;
        for (; i < vector.length; i++) {
            sum += term(other, i);
        }
        return sum;
    }

    private float term(double[] other, int component) {
        float x = (float) vector[component];
        float y = (float) other[component];
        return subtracts ? (x - y) * (x - y) : x * y;
    }
}
