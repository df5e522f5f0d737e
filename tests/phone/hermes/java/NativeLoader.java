package com.facebook.soloader.nativeloader;

/** fbjni asks for its library, which loader.cpp has already loaded. */
public class NativeLoader
{
    public static boolean loadLibrary(String name)
    {
        return true;
    }
}
