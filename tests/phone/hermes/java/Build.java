package android.os;

/** Makes Intl use the code for Android 15. */
public class Build
{
    public static class VERSION
    {
        public static final int SDK_INT = 35;
    }
}
