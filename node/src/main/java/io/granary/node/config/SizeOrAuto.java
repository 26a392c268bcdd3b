package io.granary.node.config;

import java.util.List;

/** The syntax of a size in bytes that the node can also choose itself ({@link Configuration#defineAuto}). */
final class SizeOrAuto implements NumberSyntax {

    private final WholeNumber size = WholeNumber.bytes(0, WholeNumber.UNBOUNDED);

    @Override
    public String parse(List<String> words, String current) throws BadValueException {
        return words.getFirst().equalsIgnoreCase(LongSetting.AUTO) ? LongSetting.AUTO : size.parse(words, current);
    }

    @Override
    public long number(String value) {
        return size.number(value);
    }

    @Override
    public List<RewriteLine> rewrite(Directive directive, String value) {
        return value.equals(LongSetting.AUTO) ? NumberSyntax.super.rewrite(directive, value) : size.rewrite(directive, value);
    }

    @Override
    public String shape() {
        return size.shape() + ", or auto";
    }

    @Override
    public String hint() {
        return size.hint() + ", or auto";
    }
}
