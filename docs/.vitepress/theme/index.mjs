/** The default theme in the colours of Simurgh. */
import theme from "vitepress/theme-without-fonts";
import "./style.css";
import "./tables.css";

export default theme;
