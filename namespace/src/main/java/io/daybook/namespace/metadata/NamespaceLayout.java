package io.daybook.namespace.metadata;

import io.daybook.base.error.Check;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.SystemStreams;
import io.daybook.stream.StreamId;

/**
 * The paths of a namespace's nodes in the metadata store, as described in docs/internals/formats/stream-metadata.md.
 *
 * @param root the path of the namespace, such as {@code /daybook/default}
 */
public record NamespaceLayout(String root) {

    public NamespaceLayout {
        Check.argument(
                root.startsWith("/") && isPath(root.substring(1)), "'%s' is not a path such as /daybook/default", root);
    }

    /** Returns whether {@code names} is a sequence of valid ZooKeeper node names, separated by slashes. */
    private static boolean isPath(String names) {
        for (String name : names.split("/", -1)) {
            if (name.isEmpty() || name.equals(".") || name.equals("..")) {
                return false;
            }
        }
        return names.chars()
                .noneMatch(c -> Character.isISOControl(c) || c >= '\uD800' && c <= '\uF8FF' || c >= '\uFFF0');
    }

    /** Returns the layout of the namespace with the given name below {@code streamRoot}. */
    public static NamespaceLayout of(String streamRoot, String namespace) {
        checkName(namespace);
        return new NamespaceLayout(streamRoot + "/" + namespace);
    }

    /** Throws {@link IllegalArgumentException} unless {@code namespace} is a valid name. */
    public static void checkName(String namespace) {
        Check.argument(
                !namespace.isEmpty() && namespace.indexOf('/') < 0 && !namespace.startsWith("."),
                "'%s' is not a valid namespace name",
                namespace);
    }

    /** Returns the name of the namespace, which is the last part of its path. */
    public String name() {
        return root.substring(root.lastIndexOf('/') + 1);
    }

    /** Returns the stream root with which a client opens this namespace. */
    public String streamRoot() {
        return root.substring(0, root.lastIndexOf('/')).replaceFirst("/\\.clusters/[^/]+$", "");
    }

    public String config() {
        return root + "/config";
    }

    /** Returns the node with the access rules that proxies enforce. */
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

    /** Returns the parent node of the names of system streams. */
    public String systemNames() {
        return root + "/system";
    }

    /** Returns the node of a system stream's name. The node omits the leading dot. */
    public String systemName(String name) {
        Check.argument(SystemStreams.isSystemName(name), "'%s' is not the name of a system stream", name);
        return systemNames() + "/" + new StreamName(name.substring(1)).escaped();
    }

    public String streamBucket(StreamId id) {
        return streams() + "/" + bucket(id);
    }

    /** Returns the name of a stream's bucket: the last two hexadecimal digits of its id, which are the low byte. */
    public static String bucket(StreamId id) {
        return id.toString().substring(14);
    }

    public String stream(StreamId id) {
        return streamBucket(id) + "/" + id;
    }

    /** Returns the node of page {@code n}, which holds old segments of a stream. */
    String page(StreamId id, int n) {
        return stream(id) + "/p" + n;
    }

    public String streams() {
        return root + "/streams";
    }

    /** Returns the parent node of a stream's cursors. */
    public String cursors(StreamId id) {
        return allCursors() + "/" + bucket(id) + "/" + id;
    }

    /** Returns the parent node of the lease of a stream's elected leader. */
    public String leases(StreamId id) {
        return root + "/leases/" + bucket(id) + "/" + id;
    }

    String allCursors() {
        return root + "/cursors";
    }

    String cursor(StreamId id, StreamName cursor) {
        return cursors(id) + "/" + cursor.escaped();
    }

    /** Returns the node with the instance id of the cluster that the namespace belongs to. */
    public String cluster() {
        return root + "/cluster";
    }

    /** Returns the ephemeral node of the elected janitor. */
    public String leader() {
        return root + "/leader";
    }

    /** Returns the truncation queue, whose children are the ids of streams with space to free. */
    public String truncated() {
        return root + "/truncated";
    }

    /** Returns the directory with the ids of streams whose replication needs more bookies than the cluster had. */
    public String unplaceable() {
        return root + "/unplaceable";
    }

    /** Returns the node with the name of a stream or of a system stream. */
    public String anyName(String stream) {
        if (SystemStreams.isSystemName(stream)) {
            return systemName(stream);
        }
        StreamName name = new StreamName(stream);
        return names() + "/" + name.bucket() + "/" + name.escaped();
    }

    /** Returns the parent of the registrations of the rewrite workers. */
    public String workers() {
        return root + "/workers";
    }

    /** Returns the parent of the janitors' reports of failing and overdue work. */
    public String problems() {
        return root + "/problems";
    }

    public String trashDirectory() {
        return root + "/trash";
    }

    public String trash(StreamId id) {
        return trashDirectory() + "/" + id;
    }

    public String instances() {
        return root + "/instances";
    }

    public String instance(String instanceId) {
        return instances() + "/" + instanceId;
    }
}
