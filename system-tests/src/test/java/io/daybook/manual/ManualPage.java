package io.daybook.manual;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.commonmark.ext.gfm.tables.TablesExtension;
import org.commonmark.node.Code;
import org.commonmark.node.FencedCodeBlock;
import org.commonmark.node.Heading;
import org.commonmark.node.HtmlBlock;
import org.commonmark.node.IndentedCodeBlock;
import org.commonmark.node.Node;
import org.commonmark.node.Text;
import org.commonmark.parser.IncludeSourceSpans;
import org.commonmark.parser.Parser;

/** A parsed Markdown page, with its path relative to the root of the source tree. */
public record ManualPage(String path, Node document) {
    private static final Parser PARSER = Parser.builder()
            .extensions(List.of(TablesExtension.create()))
            .includeSourceSpans(IncludeSourceSpans.BLOCKS_AND_INLINES)
            .build();

    public static ManualPage parse(String path, String markdown) {
        return new ManualPage(path, PARSER.parse(markdown));
    }

    <T extends Node> List<T> nodes(Class<T> type) {
        return descendants(document).filter(type::isInstance).map(type::cast).toList();
    }

    /** Returns the content of each code block. */
    public List<String> code() {
        return blocks().stream().map(CodeBlock::code).toList();
    }

    List<CodeBlock> blocks() {
        List<CodeBlock> blocks = new ArrayList<>();
        for (Node node : nodes(Node.class)) {
            if (node instanceof FencedCodeBlock fenced) {
                blocks.add(new CodeBlock(line(node), fenced.getInfo(), fenced.getLiteral(), commentsAbove(node)));
            } else if (node instanceof IndentedCodeBlock indented) {
                blocks.add(new CodeBlock(line(node), "sh", indented.getLiteral(), commentsAbove(node)));
            }
        }
        return blocks;
    }

    /** Returns the anchors that GitHub derives from the headings. It numbers those that would repeat. */
    Set<String> anchors() {
        Set<String> anchors = new HashSet<>();
        for (Heading heading : nodes(Heading.class)) {
            String slug = descendants(heading)
                    .map(ManualPage::literal)
                    .collect(Collectors.joining())
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("[^\\p{L}\\p{M}\\p{Nd}_ -]", "")
                    .replace(' ', '-');
            String anchor = slug;
            for (int number = 1; !anchors.add(anchor); number++) {
                anchor = slug + "-" + number;
            }
        }
        return anchors;
    }

    static int line(Node node) {
        return node.getSourceSpans().isEmpty()
                ? line(node.getParent())
                : node.getSourceSpans().get(0).getLineIndex() + 1;
    }

    private static String commentsAbove(Node node) {
        return node.getPrevious() instanceof HtmlBlock html ? commentsAbove(html) + html.getLiteral() : "";
    }

    private static String literal(Node node) {
        if (node instanceof Code code) {
            return code.getLiteral();
        }
        return node instanceof Text text ? text.getLiteral() : "";
    }

    private static Stream<Node> descendants(Node parent) {
        return Stream.iterate(parent.getFirstChild(), Objects::nonNull, Node::getNext)
                .flatMap(child -> Stream.concat(Stream.of(child), descendants(child)));
    }
}
