package io.lumeo.nbd;

/// An entry in a server's export list.
///
/// @param name the export name; empty for the default export
/// @param description a one-line description; may be empty
public record NbdExportInfo(String name, String description) {}
