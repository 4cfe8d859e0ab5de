/// The sections of the configuration.
package io.lumeo.configuration.settings;
