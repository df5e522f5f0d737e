# The native library exports its functions under the names of this class.
-keep class parley.crypto.NativeLibrary {
    native <methods>;
}
