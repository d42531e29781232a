package io.daybook.manual;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A code block of a page.
 *
 * @param kind the text after the opening fence, such as {@code yaml helm}; an indented block has the kind {@code sh}
 * @param comment the HTML comments directly above the block
 */
record CodeBlock(int line, String kind, String code, String comment) {
    /** Returns the value of the comment {@code <!-- NAME: VALUE -->}, or an empty string. */
    String marker(String name) {
        Matcher marker = Pattern.compile("<!-- " + name + ": (\\S+) -->").matcher(comment);
        return marker.find() ? marker.group(1) : "";
    }
}
