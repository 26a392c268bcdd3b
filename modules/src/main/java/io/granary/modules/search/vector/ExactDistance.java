package io.granary.modules.search.vector;

import io.granary.modules.vector.graph.Metric;

/** The distance from one vector to others, as exactly as their components are. */
public final class ExactDistance {

    private final Metric metric;
    private final double[] vector;
    private final double squares;

    public ExactDistance(Metric metric, double[] vector) {
        this.metric = metric;
        this.vector = vector;
        squares = products(vector, vector);
    }

    public double to(double[] other) {
        return switch (metric) {
            case COSINE -> {
                double lengths = Math.sqrt(squares * products(other, other));
                yield lengths == 0 ? 1 : 1 - products(vector, other) / lengths;
            }
            case IP -> 1 - products(vector, other);
            case L2 -> {
                double sum = 0;
                for (int i = 0; i < vector.length; i++) {
                    double difference = vector[i] - other[i];
                    sum += difference * difference;
                }
                yield sum;
            }
        };
    }

    /** Several sums let the processor work on several products at once. */
    private static double products(double[] one, double[] other) {
        double a = 0;
        double b = 0;
        double c = 0;
        double d = 0;
        int i = 0;
        for (; i < one.length - 3; i += 4) {
            a += one[i] * other[i];
            b += one[i + 1] * other[i + 1];
            c += one[i + 2] * other[i + 2];
            d += one[i + 3] * other[i + 3];
        }
        for (; i < one.length; i++) {
            a += one[i] * other[i];
        }
        return a + b + (c + d);
    }
}
