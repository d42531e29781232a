package io.daybook.ledger.client;

import io.daybook.base.Internal;

/**
 * An alias of {@link io.daybook.ledger.session.ClientSettings}, kept for programs that were compiled against this name.
 *
 * @hidden
 */
@Internal
public interface ClientSettings extends io.daybook.ledger.session.ClientSettings {}
