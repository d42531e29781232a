package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.exec.Futures;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.ledger.metadata.MetadataUri;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.jspecify.annotations.Nullable;

/** Classifies ZooKeeper's result codes, and translates them to {@link MetaException}. */
final class ResultCodes {
    private ResultCodes() {}

    /** Returns the result code in {@code failure}, or null if the failure did not come from ZooKeeper. */
    static @Nullable Code of(Throwable failure) {
        return Futures.cause(failure) instanceof KeeperException keeper ? keeper.code() : null;
    }

    /** Returns whether no response arrived. A read can then be repeated, but a write may have been applied. */
    static boolean isResponseLost(Code code) {
        return switch (code) {
            case CONNECTIONLOSS, OPERATIONTIMEOUT, REQUESTTIMEOUT, SESSIONEXPIRED, SESSIONMOVED -> true;
            default -> false;
        };
    }

    /** Returns the exception for a request of a client of {@code uri} that is not repeated. */
    static MetaException failure(Code code, String operation, MetadataUri uri) {
        Kind kind = switch (code) {
            case NONODE -> Kind.NO_NODE;
            case NODEEXISTS -> Kind.NODE_EXISTS;
            case BADVERSION -> Kind.BAD_VERSION;
            case NOTEMPTY -> Kind.NOT_EMPTY;
            default -> isResponseLost(code) ? Kind.AMBIGUOUS : Kind.REFUSED;
        };
        return new MetaException(kind, operation + ": " + reason(code, uri), KeeperException.create(code));
    }

    private static String accessAdvice(MetadataUri uri) {
        if (uri.credentials() != null) {
            return "the password in %s was not accepted; check that this file has the cluster's current credentials"
                    .formatted(uri.credentials());
        }
        if (uri.security().sasl().on()) {
            return "its SASL identity was not accepted; check that metadata.sasl.* has the cluster's credentials";
        }
        return "add the file with the cluster's credentials to the metadata URI, as in"
                + " zk://HOST/ledgers?credentials=FILE, or set metadata.sasl.* if the cluster uses SASL";
    }

    private static String reason(Code code, MetadataUri uri) {
        return switch (code) {
            case NONODE -> "there is no such node";
            case NODEEXISTS -> "the node already exists";
            case BADVERSION -> "the node has a different version";
            case NOTEMPTY -> "the node has children";
            case NOAUTH -> "the node's access list (ACL) excludes this client; " + accessAdvice(uri);
            case AUTHFAILED, SESSIONCLOSEDREQUIRESASLAUTH ->
                "ZooKeeper requires clients to log in, or the login has failed; check metadata.sasl.user and"
                        + " metadata.sasl.password-file, or metadata.sasl.jaas-section for Kerberos";
            case INVALIDACL ->
                "ZooKeeper knows no identity of this client that an ACL can list; for SASL, its servers need"
                        + " SASLAuthenticationProvider as an authProvider";
            case QUOTAEXCEEDED -> "ZooKeeper's quota for this path is exceeded; raise the quota";
            case EPHEMERALONLOCALSESSION ->
                "ZooKeeper uses local sessions, which cannot create ephemeral nodes; set"
                        + " localSessionsUpgradingEnabled=true on its servers";
            case UNIMPLEMENTED -> "this ZooKeeper server is too old; run 3.5 or later";
            default ->
                isResponseLost(code)
                        ? "the response was lost, so the write may or may not have been applied"
                        : "ZooKeeper rejected the request with " + code + "; check its log";
        };
    }
}
