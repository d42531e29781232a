package io.daybook.manual;

import static io.daybook.manual.ManualProblems.require;

import java.net.URI;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.commonmark.node.HtmlBlock;
import org.commonmark.node.HtmlInline;
import org.commonmark.node.Image;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.node.Text;

/** Checks links, images and citations of pages. It does not use the network. */
final class LinkCheck {
    private static final Pattern CITATION =
            Pattern.compile("(?<![\\w-]/|\\w)docs/[\\w./-]+\\.(?:md|png|svg)(?:#[\\w-]+)?");
    private static final Pattern UNPARSED_LINK = Pattern.compile("\\S][(\\[]");
    private static final Pattern UNCHECKED_HTML = Pattern.compile("(?i)<(a|img|pre)\\b");

    private final Map<String, ManualPage> pages = new TreeMap<>();

    LinkCheck(List<ManualPage> manual) {
        manual.forEach(page -> pages.put(page.path(), page));
    }

    List<String> brokenLinks() {
        ManualProblems problems = new ManualProblems();
        pages.forEach((path, page) -> page.nodes(Node.class)
                .forEach(node -> problems.check(path + ":" + ManualPage.line(node), () -> checkNode(path, node))));
        return problems.messages();
    }

    /** Checks the paths of pages in any text, such as source code. They are relative to the root. */
    List<String> brokenCitations(String file, String text) {
        ManualProblems problems = new ManualProblems();
        if (text.contains("docs/")) {
            CITATION.matcher(text)
                    .results()
                    .forEach(cited -> problems.check(file, () -> checkLink("README.md", cited.group())));
        }
        return problems.messages();
    }

    /** Returns the pages in docs that no chain of links from {@code start} reaches. */
    List<String> unreachableFrom(String start) {
        Set<String> reached = new HashSet<>();
        visit(start, reached);
        return pages.keySet().stream()
                .filter(path -> path.startsWith("docs/") && !reached.contains(path))
                .toList();
    }

    private void visit(String path, Set<String> reached) {
        if (pages.containsKey(path) && reached.add(path)) {
            pages.get(path).nodes(Link.class).stream()
                    .map(link -> URI.create(link.getDestination()))
                    .filter(link -> !link.isAbsolute())
                    .forEach(link -> visit(target(path, link), reached));
        }
    }

    private void checkNode(String page, Node node) {
        if (node instanceof Link link) {
            checkLink(page, link.getDestination());
        } else if (node instanceof Image image) {
            checkLink(page, image.getDestination());
        } else if (node instanceof Text text) {
            require(!UNPARSED_LINK.matcher(text.getLiteral()).find(), "malformed link in: " + text.getLiteral());
        } else if (node instanceof HtmlBlock html) {
            checkHtml(html.getLiteral());
        } else if (node instanceof HtmlInline html) {
            checkHtml(html.getLiteral());
        }
    }

    private static void checkHtml(String html) {
        require(!UNCHECKED_HTML.matcher(html).find(), "HTML is not checked; use Markdown for " + html);
    }

    private void checkLink(String page, String destination) {
        require(!destination.isEmpty(), "the link is empty");
        URI link = URI.create(destination);
        if (link.isAbsolute()) {
            require(link.getScheme().matches("https?") && link.getHost() != null, "malformed URL " + link);
            return;
        }
        String target = target(page, link);
        ManualPage linked = pages.get(target);
        if (linked == null) {
            Manual.requireFile(target);
        }
        String anchor = link.getFragment();
        require(
                anchor == null || (linked != null && linked.anchors().contains(anchor)),
                target + " has no heading #" + anchor);
    }

    private static String target(String page, URI link) {
        return link.getPath().isEmpty()
                ? page
                : Path.of(page).resolveSibling(link.getPath()).normalize().toString();
    }
}
