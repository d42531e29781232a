package io.daybook.proxy.kafka.security;

import io.daybook.namespace.access.Acl;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;

/**
 * The filters of one request. Tools delete entries with one exact filter each, so those are looked up instead of being
 * compared with every entry. Immutable.
 */
final class AclFilters {
    private final List<AclBindingFilter> filters;
    private final Map<AclBindingFilter, List<Integer>> exact = new HashMap<>();
    private final List<Integer> others = new ArrayList<>();

    AclFilters(List<AclBindingFilter> filters) {
        this.filters = filters;
        for (int index = 0; index < filters.size(); index++) {
            AclBindingFilter filter = filters.get(index);
            if (!filter.isUnknown()) {
                (isExact(filter) ? exact.computeIfAbsent(filter, absent -> new ArrayList<>()) : others).add(index);
            }
        }
    }

    /** Kafka's own check overlooks that the pattern type ANY matches both a literal and a prefixed entry. */
    static boolean isExact(AclBindingFilter filter) {
        return filter.matchesAtMostOne() && filter.patternFilter().patternType().isSpecific();
    }

    /** Returns the indexes of the filters that match an entry. */
    List<Integer> matching(Acl acl) {
        AclBinding binding = AclBindings.of(acl);
        return Stream.concat(
                        exact.getOrDefault(binding.toFilter(), List.of()).stream(),
                        others.stream().filter(index -> filters.get(index).matches(binding)))
                .toList();
    }
}
