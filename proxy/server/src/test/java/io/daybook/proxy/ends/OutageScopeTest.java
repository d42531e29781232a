package io.daybook.proxy.ends;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.proxy.owned.PingResult;
import org.junit.jupiter.api.Test;

class OutageScopeTest {
    private static boolean isNew(PingResult response) {
        return OutageScope.hasNewChanges(new PingResult("a", false, 3), response);
    }

    @Test
    void takesOnlyChangesAndStartsAsSignsThatAnotherProxyHasZooKeeper() {
        assertThat(isNew(new PingResult("a", false, 4))).isTrue();
        assertThat(isNew(new PingResult("b", false, 3))).isTrue();
        assertThat(isNew(new PingResult("a", true, 3))).isFalse();
        assertThat(isNew(PingResult.REFUSED)).isFalse();
    }
}
