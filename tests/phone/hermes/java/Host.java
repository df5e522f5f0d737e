import java.util.Locale;

/** Runs Hermes inside a JVM, because its Intl for Android is written in Java. The argument is the locale. */
public class Host
{
    private static native void run();

    /** Called by host.cpp. */
    private static void setTimeZone(String name)
    {
        com.ibm.icu.util.TimeZone.setDefault(com.ibm.icu.util.TimeZone.getTimeZone(name));
    }

    public static void main(String[] arguments)
    {
        Locale.setDefault(Locale.forLanguageTag(arguments[0]));
        System.loadLibrary("loader");
        run();
    }
}
