package io.daybook.cli.config;

import io.daybook.fuzz.DecoderContract;

final class YamlDecoderTest extends DecoderContract {
    YamlDecoderTest() {
        super(new YamlTargets());
    }
}
