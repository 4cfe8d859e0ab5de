package io.lumeo.cli;

import io.lumeo.host.RemoteVolume;
import io.lumeo.storage.naming.StorageAddress;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Parses a storage address, or that of a [RemoteVolume].
public final class RemoteAddressConverter implements ITypeConverter<StorageAddress> {
  public RemoteAddressConverter() {}

  @Override
  public StorageAddress convert(String text) {
    try {
      return RemoteVolume.isAddress(text)
          ? new StorageAddress("", text)
          : StorageAddress.parse(text);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(e.getMessage());
    }
  }
}
