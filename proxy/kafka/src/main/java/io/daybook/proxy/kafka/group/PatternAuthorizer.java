package io.daybook.proxy.kafka.group;

import io.daybook.proxy.service.Action;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.authorizer.AuthorizerServerInfo;

/**
 * Limits a subscription pattern to the topics that the member may describe. The coordinator uses an authorizer for
 * nothing else. Thread-safe.
 */
final class PatternAuthorizer implements Authorizer {

    @Override
    public List<AuthorizationResult> authorize(
            AuthorizableRequestContext context, List<org.apache.kafka.server.authorizer.Action> actions) {
        return actions.stream()
                .map(action -> context instanceof CallerContext member
                                && action.operation() == AclOperation.DESCRIBE
                                && action.resourcePattern().resourceType() == ResourceType.TOPIC
                                && member.caller()
                                        .permits(
                                                Action.DESCRIBE,
                                                action.resourcePattern().name())
                        ? AuthorizationResult.ALLOWED
                        : AuthorizationResult.DENIED)
                .toList();
    }

    @Override
    public Map<Endpoint, ? extends CompletionStage<Void>> start(AuthorizerServerInfo server) {
        return Map.of();
    }

    @Override
    public List<? extends CompletionStage<AclCreateResult>> createAcls(
            AuthorizableRequestContext context, List<AclBinding> bindings) {
        throw noAcls();
    }

    @Override
    public List<? extends CompletionStage<AclDeleteResult>> deleteAcls(
            AuthorizableRequestContext context, List<AclBindingFilter> filters) {
        throw noAcls();
    }

    @Override
    public Iterable<AclBinding> acls(AclBindingFilter filter) {
        throw noAcls();
    }

    @Override
    public void configure(Map<String, ?> settings) {
        // The rules are those of the caller.
    }

    @Override
    public void close() {
        // Holds no resources.
    }

    private static UnsupportedOperationException noAcls() {
        return new UnsupportedOperationException("the coordinator does not manage ACLs");
    }
}
