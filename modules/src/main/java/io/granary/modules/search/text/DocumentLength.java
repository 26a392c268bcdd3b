package io.granary.modules.search.text;

/** What scores need of one document: the sum of its weighted frequencies, and the highest one. */
final class DocumentLength {

    private double sum;
    private double highest;

    void add(double frequency) {
        sum += frequency;
        highest = Math.max(highest, frequency);
    }

    double sum() {
        return sum;
    }

    double highest() {
        return highest;
    }
}
