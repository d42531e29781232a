package io.daybook.namespace.metadata;

import io.daybook.base.error.Check;
import io.daybook.namespace.StreamName;
import io.daybook.stream.StreamId;

/**
 * Every path of one namespace.
 *
 * @param root path of the namespace, such as {@code /daybook/default}
 */
public record NamespaceLayout(String root) {

    public NamespaceLayout {
        Check.argument(
                root.startsWith("/") && isPath(root.substring(1)), "'%s' is not a path such as /daybook/default", root);
    }

    /** Whether the metadata store takes these names, with a slash between them. */
    private static boolean isPath(String names) {
        for (String name : names.split("/", -1)) {
            if (name.isEmpty() || name.equals(".") || name.equals("..")) {
                return false;
            }
        }
        return names.chars()
                .noneMatch(c -> Character.isISOControl(c) || c >= '\uD800' && c <= '\uF8FF' || c >= '\uFFF0');
    }

    /** Root and namespace as given to commands. */
    public static NamespaceLayout of(String streamRoot, String namespace) {
        checkName(namespace);
        return new NamespaceLayout(streamRoot + "/" + namespace);
    }

    /** Throws {@link IllegalArgumentException} unless {@code namespace} is a valid name. */
    public static void checkName(String namespace) {
        Check.argument(
                !namespace.isEmpty() && namespace.indexOf('/') < 0 && !namespace.startsWith("."),
                "'%s' is not the name of a namespace",
                namespace);
    }

    public String config() {
        return root + "/config";
    }

    /** Who may do what through proxies. */
    public String access() {
        return root + "/access";
    }

    public String names() {
        return root + "/names";
    }

    String nameBucket(String bucket) {
        return names() + "/" + bucket;
    }

    String name(StreamName name) {
        return nameBucket(name.bucket()) + "/" + name.escaped();
    }

    String streamBucket(StreamId id) {
        return streams() + "/" + id.toString().substring(14); // the low byte
    }

    public String stream(StreamId id) {
        return streamBucket(id) + "/" + id;
    }

    /** Old segments of a stream: page {@code n} of its record. */
    String page(StreamId id, int n) {
        return stream(id) + "/p" + n;
    }

    public String streams() {
        return root + "/streams";
    }

    /** The cursors of a stream are the children of this node. */
    public String cursors(StreamId id) {
        return root + "/cursors/" + id.toString().substring(14) + "/" + id;
    }

    String cursor(StreamId id, StreamName cursor) {
        return cursors(id) + "/" + cursor.escaped();
    }

    /** Holds the instance id of the cluster that the namespace belongs to. */
    public String cluster() {
        return root + "/cluster";
    }

    /** Ephemeral: the janitor at work. */
    public String leader() {
        return root + "/leader";
    }

    /** The children of this node are the ids of truncated streams whose space has not been freed yet. */
    public String truncated() {
        return root + "/truncated";
    }

    public String trashFolder() {
        return root + "/trash";
    }

    public String trash(StreamId id) {
        return trashFolder() + "/" + id;
    }

    public String instances() {
        return root + "/instances";
    }

    public String instance(String instanceId) {
        return instances() + "/" + instanceId;
    }
}
