package io.daybook.cli.connection;

import io.daybook.base.seam.HostPort;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Checks a {@code --proxy} option that becomes part of a client's URI, so that errors quote what the user wrote. */
public final class ProxyAddressConverter implements ITypeConverter<String> {

    @Override
    public String convert(String value) {
        for (String address : value.split(",", -1)) {
            if (!HostPort.isInUrl(address.replaceFirst("/$", ""))) {
                throw new TypeConversionException(
                        "'%s' is not of the form HOST:PORT; write it without a scheme or path, such as 127.0.0.1:3180"
                                .formatted(address));
            }
        }
        return value;
    }
}
