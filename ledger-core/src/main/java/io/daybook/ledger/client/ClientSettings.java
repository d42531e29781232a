package io.daybook.ledger.client;

import io.daybook.base.Internal;

/**
 * {@link io.daybook.ledger.session.ClientSettings}, for programs that know it by this name.
 *
 * @hidden
 */
@Internal
public interface ClientSettings extends io.daybook.ledger.session.ClientSettings {}
