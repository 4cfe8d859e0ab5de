package io.lumeo.cli;

import io.lumeo.storage.Address;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Converts a word of the command line to an [Address].
public final class AddressOption implements ITypeConverter<Address> {
  /// Made by picocli.
  public AddressOption() {}

  @Override
  public Address convert(String word) {
    try {
      return Address.parse(word);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(String.valueOf(e.getMessage()));
    }
  }
}
