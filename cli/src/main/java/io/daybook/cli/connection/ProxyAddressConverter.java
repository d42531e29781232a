package io.daybook.cli.connection;

import io.daybook.base.seam.HostPort;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Validates the value of {@code --proxy} before it becomes part of a URI, so that an error message quotes the value as
 * the user wrote it.
 */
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
